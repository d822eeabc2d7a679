/**
 * The display names of invariants. The ids are part of the released JSON output, recordings and
 * libraries, so they keep their wording. An invariant that is not listed is displayed as its id.
 */
const DISPLAY_NAMES: ReadonlyMap<string, string> = new Map([
  ["client answers", "response correctness"],
  ["committed is durable", "commit durability"],
  ["locks exclude", "mutual exclusion"],
  ["monotonic", "monotonicity"],
  ["no crash of its own", "no unexpected exception"],
  ["no time lost", "replication liveness"],
  ["one snapshot", "snapshot availability"],
  ["persist before promise", "persist before responding"],
  ["whole leases", "lease duration"],
  ["whole watches", "watch completeness"],
]);

/** Returns the name under which reports and the web UI show the invariant with this id. */
export function invariantName(id: string): string {
  return DISPLAY_NAMES.get(id) ?? id;
}
