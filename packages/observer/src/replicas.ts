/**
 * Determines which voters have a log entry on disk. Learners do not count, and membership is taken
 * from the configuration that applies to the entry.
 */
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { mostUpToDateNode, voterSetsOf } from "./reachability.ts";
import { entryAt, type ClusterNode, type ClusterView } from "./view.ts";

/**
 * Returns the voter sets whose majorities are needed to commit the entry at `index`: one set, or
 * two in joint consensus (section 6).
 */
export function voterSetsAt(view: ClusterView, index: LogIndex): readonly (readonly NodeId[])[] {
  const node = mostUpToDateNode(view);
  const before = node?.earlierConfigurations?.find(({ throughIndex }) => index <= throughIndex);
  // An uncommitted entry needs a quorum of the current configuration.
  const isUncommitted = node !== undefined && index > node.commitIndex;
  const configuration = isUncommitted
    ? node.configuration
    : (before?.configuration ?? node?.configuration);
  return voterSetsOf(view, configuration).map(({ voters }) => voters);
}

/**
 * Returns the nodes that have the entry with this index and term on disk, as far as the view shows
 * their logs.
 */
export function holdersOf(view: ClusterView, index: LogIndex, term: Term): readonly NodeId[] {
  return view.nodes
    .filter((node) => hasDurableEntry(node, index, term))
    .map(({ nodeId }) => nodeId);
}

function hasDurableEntry(node: ClusterNode, index: LogIndex, term: Term): boolean {
  return node.durableIndex >= index && (entryAt(node, index)?.term ?? term) === term;
}

/** Returns the number of voters that have the entry with this index and term on disk. */
export function durableReplicaCount(view: ClusterView, index: LogIndex, term: Term): number {
  const [voters = []] = voterSetsAt(view, index);
  return holdersOf(view, index, term).filter((nodeId) => voters.includes(nodeId)).length;
}
