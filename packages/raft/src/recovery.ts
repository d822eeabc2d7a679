/**
 * Disaster recovery after the permanent loss of a quorum: the log of one surviving node becomes the
 * log of a new single-node cluster. This is not part of Raft; an operator runs it while all nodes
 * are stopped. Uncommitted entries may become committed, and entries that the lost majority
 * committed without this node are lost.
 */
import { encodeConfiguration } from "./configuration-codec.ts";
import { loggedConfiguration } from "./logged.ts";
import { membersOf } from "./quorum.ts";
import type {
  Configuration,
  DirectoryId,
  Entry,
  HardState,
  NodeId,
  LogIndex,
  RecoveredState,
  Term,
} from "./types.ts";

/**
 * The old cluster may have held elections that the survivor missed. If the new cluster reused their
 * terms, an old node's different entries would pass the consistency check of AppendEntries.
 */
const SKIPPED_TERMS = 1000;

/** The last index, last term and membership of a log recovered from storage. */
export interface LoggedState {
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The last configuration in the log, or else the snapshot's. Null if neither has one. */
  readonly configuration: Configuration | null;
}

export function loggedState(recovered: RecoveredState): LoggedState {
  const last = recovered.entries.at(-1) ?? recovered.snapshot;
  return {
    lastIndex: last?.index ?? 0,
    lastTerm: last?.term ?? 0,
    configuration: loggedConfiguration(recovered) ?? null,
  };
}

/** The node from which a cluster is recovered. */
export interface Survivor {
  readonly id: NodeId;
  readonly address: string;
  readonly directoryId: DirectoryId;
  /** A newly generated cluster id, which keeps nodes with the old id from rejoining. */
  readonly clusterId: DirectoryId;
}

/**
 * Returns the hard state and entry that turn the surviving node into a single-node cluster. They
 * must be written atomically. The entry is a configuration in a new term with this node as its only
 * member. The hard state commits that entry and all earlier ones.
 * @param members the previous configuration, whose node ids must not be reused
 */
export function recoverAlone(
  recovered: RecoveredState,
  members: Configuration,
  { id, address, directoryId, clusterId }: Survivor,
): { readonly hardState: HardState; readonly entries: readonly [Entry] } {
  const index = loggedState(recovered).lastIndex + 1;
  const term = Math.max(recovered.hardState.term, recovered.snapshot?.term ?? 0) + SKIPPED_TERMS;
  const usedIds = [id, ...membersOf(members), ...Object.keys(members.addresses).map(Number)];
  const data = encodeConfiguration({
    voters: [id],
    votersOutgoing: [],
    learners: [],
    addresses: { [Math.max(...usedIds)]: "", [id]: address },
    identities: { clusterId, directories: { [id]: directoryId } },
  });
  return {
    hardState: { term, votedFor: id, commitIndex: index },
    entries: [{ index, term, kind: "configuration", data }],
  };
}
