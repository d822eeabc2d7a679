/** Decides which members a node starts with, from its configuration file and its data directory. */
import { withTombstones } from "@raftarium/raft";
import type { Addresses, Configuration, RecoveredState } from "@raftarium/raft";

/** The keys of a configuration file that concern the membership. */
export interface MembershipSettings {
  readonly peers: Addresses;
  readonly join: boolean;
  readonly bootstrap: boolean;
}

/** The content of a data directory's `founders` file. */
export interface FoundingRecord {
  /** The voters that apply until the log has a configuration. A joining node has none. */
  readonly founders: Addresses;
  /** True if the directory comes from a version without directory ids. Only the record's checksum reads it. */
  readonly predatesIds: boolean;
  /** True if no command asked for these founders. They count only once the node is no longer blank. */
  readonly isProvisional: boolean;
}

export interface FoundingFiles {
  /** The result of the previous start or of `--bootstrap`. Versions up to 0.3.0 wrote none. */
  readonly record: FoundingRecord | null;
  /** The `peers` of the last start under such a version, or none if it did not store them. */
  readonly lastPeers: Addresses;
  /** True if the directory has an id. */
  readonly hasId: boolean;
}

/** Returns true if a node has neither voted nor heard of a term, so that no peer relies on it. */
export function isBlank({ hardState, entries, snapshot }: RecoveredState): boolean {
  return hardState.term === 0 && entries.length === 0 && snapshot === null;
}

/**
 * Returns the record with which a node starts, or null if it must not start. The caller stores the
 * record first, unless it is uncertain.
 */
export function foundersAtStart(
  { peers, join, bootstrap }: MembershipSettings,
  { record, lastPeers, hasId }: FoundingFiles,
  recovered: RecoveredState,
): (FoundingRecord & { readonly isUncertain?: boolean }) | null {
  if (isBlank(recovered)) {
    if (record?.isProvisional === false) return record;
    if (!bootstrap && !join) return null;
    // A file that may found a cluster can be corrected until the node has taken part in one.
    return { founders: join ? {} : peers, predatesIds: false, isProvisional: bootstrap };
  }
  if (record !== null) return record;
  // Either list may be partial, and omitting a founder would shrink the quorum.
  const founders = join ? {} : { ...peers, ...lastPeers };
  // Version 0.3.0 told founders to set `join` too, so the key does not show that this node is none.
  return { founders, predatesIds: !hasId, isProvisional: false, isUncertain: join };
}

/** Returns the first configuration of a cluster with these founders. */
export function foundingConfiguration(addresses: Addresses): Configuration {
  const voters = Object.keys(addresses).map(Number);
  return withTombstones(null, { voters, votersOutgoing: [], learners: [], addresses });
}
