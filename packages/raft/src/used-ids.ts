/**
 * Records which node ids a cluster has used. An id must not be reused, because the disk of a removed
 * node may reappear.
 *
 * The record is part of `Configuration.addresses`, so that every release can decode it. A _tombstone_
 * is an empty address of a non-member. It retires its id, and the lowest tombstone also retires all
 * non-members below it. Without a tombstone, every non-member below the highest id is retired.
 *
 * Version 0.2.0 keeps a tombstone only for the highest id. A leader of that version therefore retires
 * the skipped ids too, but never frees a retired one.
 */
import { isMember, membersOf } from "./quorum.ts";
import type { Configuration, NodeId } from "./types.ts";

/** Returns true if `nodeId` is not a member and can never become one. */
export function isRetiredId(configuration: Configuration, nodeId: NodeId): boolean {
  if (isMember(configuration, nodeId)) return false;
  return nodeId in configuration.addresses || nodeId <= usedThrough(configuration);
}

/**
 * Returns `next` with the addresses of its members, and with the tombstones that retire the other
 * ids that either configuration has used.
 *
 * @param previous null for a new cluster
 */
export function withTombstones(previous: Configuration | null, next: Configuration): Configuration {
  const used = new Set([...idsOf(next), ...membersOf(next)]);
  if (previous !== null)
    for (const id of [...idsOf(previous), ...membersOf(previous)]) used.add(id);
  let through = previous === null ? 0 : usedThrough(previous);
  while (used.has(through + 1)) through += 1;

  const addresses: Record<NodeId, string> = {};
  const highest = Math.max(0, ...idsOf(next));
  if (through < highest) {
    // An id was skipped. The lowest tombstone is 0 if no id below the skipped one is retired.
    while (isMember(next, through)) through -= 1;
    addresses[through] = "";
    for (const id of used) if (id > through && !isMember(next, id)) addresses[id] = "";
  }
  if (highest > 0) addresses[highest] = "";
  for (const id of membersOf(next)) {
    const address = next.addresses[id];
    if (address !== undefined) addresses[id] = address;
  }
  return { ...next, addresses };
}

/** Returns the id up to which every non-member is retired. */
function usedThrough(configuration: Configuration): NodeId {
  const ids = idsOf(configuration);
  const tombstones = ids.filter(
    (id) => configuration.addresses[id] === "" && !isMember(configuration, id),
  );
  return tombstones.length > 0 ? Math.min(...tombstones) : Math.max(0, ...ids);
}

function idsOf({ addresses }: Configuration): NodeId[] {
  return Object.keys(addresses).map(Number);
}
