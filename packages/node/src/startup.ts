/** Decides which members a node starts with, from its configuration file and its data directory. */
import { withTombstones } from "@raftarium/raft";
import type { Addresses, Configuration, RecoveredState } from "@raftarium/raft";

/** The keys of a configuration file that concern the membership. */
export interface MembershipSettings {
  readonly peers: Addresses;
  readonly join: boolean;
  readonly bootstrap: boolean;
}

/** Returns true if a node has neither voted nor heard of a term, so that no peer relies on it. */
export function isBlank({ hardState, entries, snapshot }: RecoveredState): boolean {
  return hardState.term === 0 && entries.length === 0 && snapshot === null;
}

/**
 * Returns the voters that apply until the log has a configuration, which the data directory must
 * record before the node starts. A joining node has none. Returns null if the node must not start.
 *
 * @param recorded the result of the previous start or of `--bootstrap`, or null if there is none
 */
export function foundersAtStart(
  { peers, join, bootstrap }: MembershipSettings,
  recorded: Addresses | null,
  recovered: RecoveredState,
): Addresses | null {
  const isEmpty = isBlank(recovered);
  // A file that may found a cluster can be corrected until the node has taken part in one.
  if (recorded !== null && !(isEmpty && bootstrap)) return recorded;
  if (join) return {};
  return isEmpty && !bootstrap ? null : peers;
}

/** Returns the first configuration of a cluster with these founders. */
export function foundingConfiguration(addresses: Addresses): Configuration {
  const voters = Object.keys(addresses).map(Number);
  return withTombstones(null, { voters, votersOutgoing: [], learners: [], addresses });
}
