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
 * Returns the nodes that are known to have the entry with this index and term on disk. A busy
 * node's own report can arrive late, so an acknowledgment that a leader counted is proof too.
 */
export function nodesStoringEntry(
  view: ClusterView,
  index: LogIndex,
  term: Term,
): readonly NodeId[] {
  const acknowledged = view.nodes.flatMap((node) => acknowledgersAt(node, index, term));
  return view.nodes
    .filter((node) => acknowledged.includes(node.nodeId) || hasDurableEntry(node, index, term))
    .map(({ nodeId }) => nodeId);
}

/**
 * Returns the quorum of the node's last commit if that commit covers the entry. Those voters have
 * all earlier entries too (Log Matching, section 5.3).
 */
function acknowledgersAt(node: ClusterNode, index: LogIndex, term: Term): readonly NodeId[] {
  const { lastCommit } = node;
  // A node with a bug may have deleted an entry that it acknowledged.
  if (node.bug !== undefined) return [];
  if (lastCommit === undefined || index > lastCommit.index) return [];
  return entryAt(node, index)?.term === term ? lastCommit.acknowledgedBy : [];
}

function hasDurableEntry(node: ClusterNode, index: LogIndex, term: Term): boolean {
  return node.durableIndex >= index && (entryAt(node, index)?.term ?? term) === term;
}

/** Returns the number of voters that have the entry with this index and term on disk. */
export function durableReplicaCount(view: ClusterView, index: LogIndex, term: Term): number {
  const [voters = []] = voterSetsAt(view, index);
  return nodesStoringEntry(view, index, term).filter((nodeId) => voters.includes(nodeId)).length;
}
