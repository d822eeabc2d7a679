/** Conditions on long-lived clients that watch keys or compete for a lock. */
import { locksOf } from "@raftarium/observer";
import { holds, named, type Condition, type Look } from "../condition.ts";
import { idOf, type Who } from "../names.ts";

/**
 * Holds if the client has a watch on a running node: on `at` if given, and on none of `not`. Binds
 * the node to `as`.
 */
export function watching(
  client: string,
  {
    at,
    not = [],
    as,
  }: { readonly at?: Who; readonly not?: readonly Who[]; readonly as?: string } = {},
): Condition {
  return (look) => {
    const found = look.view.nodes.find(
      ({ nodeId, health, watching: { watchers } = { watchers: [] } }) =>
        health === "running" &&
        (at === undefined || idOf(at, look) === nodeId) &&
        !not.some((other) => idOf(other, look) === nodeId) &&
        watchers.some(({ client: { agent } }) => agent === client),
    );
    return named(found && { kind: "node", nodeId: found.nodeId }, as);
  };
}

/**
 * Holds if the client has received a watch event for this key and value. Binds the sending node to
 * `as`.
 */
export function heard(client: string, key: string, value: string, as?: string): Condition {
  return ({ view: { notified = [] } }) => {
    const found = notified.findLast(
      (news) => news.client.agent === client && news.description === `${key}=${value}`,
    );
    return named(found && { kind: "node", nodeId: found.nodeId }, as);
  };
}

/**
 * Returns the client's position in the lock's wait queue: 0 for the holder, or -1 if the client is
 * not queued.
 */
function placeOf(client: string, lock: string, { view }: Look): number {
  const found = locksOf(view.leases?.leases ?? []).find(({ name }) => name === lock);
  return found?.places.findIndex(({ lease }) => lease.client?.agent === client) ?? -1;
}

export function hasLock(client: string, lock: string): Condition {
  return holds((look) => placeOf(client, lock, look) === 0);
}

export function waitsForLock(client: string, lock: string): Condition {
  return holds((look) => placeOf(client, lock, look) > 0);
}
