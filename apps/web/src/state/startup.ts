/** Tells a cluster that has only started, however slowly, from one in which something has happened. */
import type { ClusterNode } from "@raftarium/observer";

/**
 * Returns true if a log has only the first leader's no-op and the list of members. The leader
 * repeats that list for each founder that starts late.
 */
export function hasOnlyFoundingEntries({ entries, lastIndex }: ClusterNode): boolean {
  const [first, members, ...others] = entries;
  return (
    entries.length === lastIndex &&
    first?.kind === "no-op" &&
    members?.kind === "configuration" &&
    others.every(
      ({ kind, description }) => kind === members.kind && description === members.description,
    )
  );
}

/**
 * Returns true if a node has failed, has outlived its first leader's term, or has further entries.
 * The first leader's term is not always 1, because a slow start may take several elections.
 */
export function isPastStartup(node: ClusterNode): boolean {
  const { health, term, lastIndex, entries } = node;
  if (!["running", "starting"].includes(health) || term > (entries[0]?.term ?? term)) return true;
  return lastIndex > 2 && !hasOnlyFoundingEntries(node);
}
