/**
 * Determines which voters have a log entry on disk. Learners do not count, and membership is taken
 * from the configuration that applies to the entry.
 */
import type { LogIndex, NodeId, Term } from "@raftarium/raft";
import { mostUpToDateNode, voterSetsOf } from "./reachability.ts";
import { entryAt, lastTermOf, committedIndex, type ClusterNode, type ClusterView } from "./view.ts";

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

/**
 * Returns false if every future leader must have an uncommitted entry (section 5.4.1), and true if
 * a node without it leads or can still win. Returns null if the view does not show which holds.
 */
export function canBeOverwritten(view: ClusterView, index: LogIndex, term: Term): boolean | null {
  const isUnknown = (node: ClusterNode): boolean =>
    node.bug !== undefined ||
    lastTermOf(node) === undefined ||
    (node.lastIndex >= index && entryAt(node, index) === undefined);
  if (view.nodes.some(isUnknown)) return null;
  const others = view.nodes.filter((node) => !hasDurableEntry(node, index, term));
  const newestTerm = Math.max(...view.nodes.map((node) => lastTermOf(node)!));
  // A candidate may have votes from nodes that received the entry afterwards, from a later leader.
  const rivalTerms = others.map((node) =>
    node.role === "candidate" && node.term < newestTerm ? node.term : lastTermOf(node)!,
  );
  // A node that has the entry still votes for one whose log ends in a later term (Figure 8).
  const refusers = view.nodes.filter((node) => {
    const ownTerm = entryAt(node, node.durableIndex)?.term ?? term;
    return !others.includes(node) && rivalTerms.every((rivalTerm) => rivalTerm <= ownTerm);
  });
  const mayGrant = (voter: NodeId): boolean => !refusers.some(({ nodeId }) => nodeId === voter);
  // A node that lacks a committed entry cannot win, and its configuration may be outdated.
  const rivals = others.filter(({ lastIndex }) => lastIndex >= committedIndex(view));
  return rivals.some(({ configuration }) =>
    voterSetsOf(view, configuration).every(
      ({ voters, needed }) => voters.filter(mayGrant).length >= needed,
    ),
  );
}
