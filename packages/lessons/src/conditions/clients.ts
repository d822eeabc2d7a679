/** Conditions on long-lived clients that watch keys or compete for a lock. */
import { locksOf, type ClientView } from "@raftarium/observer";
import { holds, bindName, type Condition, type ConditionContext } from "../condition.ts";
import { resolveNodeId, type NodeRef } from "../names.ts";

/** Returns true if a client has this name. On real processes, a suffix follows it in the user agent. */
function isNamed(client: ClientView | undefined, name: string): boolean {
  return client?.agent.split(" ")[0] === name;
}

/**
 * Holds if the client has a watch on a running node: on `at` if given, and on none of `not`. Binds
 * the node to `as`.
 */
export function hasWatch(
  client: string,
  {
    at,
    not = [],
    as,
  }: { readonly at?: NodeRef; readonly not?: readonly NodeRef[]; readonly as?: string } = {},
): Condition {
  return (context) => {
    const found = context.view.nodes.find(
      ({ nodeId, health, watching: { watchers } = { watchers: [] } }) =>
        health === "running" &&
        (at === undefined || resolveNodeId(at, context) === nodeId) &&
        !not.some((other) => resolveNodeId(other, context) === nodeId) &&
        watchers.some((watcher) => isNamed(watcher.client, client)),
    );
    return bindName(found && { kind: "node", nodeId: found.nodeId }, as);
  };
}

/**
 * Holds if the client has received a watch event for this key and value during the step, from the
 * node `from` if that is given. Binds the sending node to `as`.
 */
export function receivedEvent(
  client: string,
  key: string,
  value: string,
  { from, as }: { readonly from?: NodeRef; readonly as?: string } = {},
): Condition {
  return (context) => {
    const found = context.view.notified?.findLast(
      (event) =>
        isNamed(event.client, client) &&
        event.description === `${key}=${value}` &&
        (from === undefined || event.nodeId === resolveNodeId(from, context)) &&
        !context.start.notified?.some(({ atUs }) => atUs === event.atUs),
    );
    return bindName(found && { kind: "node", nodeId: found.nodeId }, as);
  };
}

/**
 * Returns the client's position in the lock's wait queue: 0 for the holder, or -1 if the client is
 * not queued.
 */
function queuePositionOf(client: string, lock: string, { view }: ConditionContext): number {
  const found = locksOf(view.leases?.leases ?? []).find(({ name }) => name === lock);
  return found?.positions.findIndex(({ lease }) => isNamed(lease.client, client)) ?? -1;
}

export function hasLock(client: string, lock: string): Condition {
  return holds((context) => queuePositionOf(client, lock, context) === 0);
}

export function waitsForLock(client: string, lock: string): Condition {
  return holds((context) => queuePositionOf(client, lock, context) > 0);
}

/** Holds if the client holds the lock or waits for it. Binds the client's fencing token to `as`. */
export function hasFencingToken(client: string, lock: string, as: string): Condition {
  return ({ view }) => {
    const found = locksOf(view.leases?.leases ?? []).find(({ name }) => name === lock);
    const key = found?.positions.find(({ lease }) => isNamed(lease.client, client))?.key;
    return bindName(key && { kind: "token", key: key.key, revision: key.revision }, as);
  };
}
