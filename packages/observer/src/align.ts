/**
 * Aligns followers' logs with the leader's last report. Under load, each node reports its log only
 * a few times per second, at different times, so a follower can appear to have entries that its
 * leader lacks. A follower is adjusted only when the difference is certain to be caused by this
 * reporting skew.
 */
import { leaderOf, entryAt, type ClusterNode, type ClusterView } from "./view.ts";

/**
 * Returns the view with followers aligned to the leader, or the same object if no follower needs
 * adjusting.
 */
export function alignWithLeader(view: ClusterView): ClusterView {
  const leader = leaderOf(view);
  if (leader === undefined) return view;
  const nodes = view.nodes.map((node) => alignFollower(node, leader));
  return nodes.every((node, at) => node === view.nodes[at]) ? view : { ...view, nodes };
}

function alignFollower(node: ClusterNode, leader: ClusterNode): ClusterNode {
  const { health, term, leaderId, lastIndex, commitIndex, exclusion } = node;
  const follows = health === "running" && term === leader.term && leaderId === leader.nodeId;
  if (!follows || node === leader || exclusion !== undefined) return node;
  // The adjustments rely on the guarantees of correct Raft, and would hide the effects of a bug.
  if (node.bug !== undefined || leader.bug !== undefined) return node;
  const progress = leader.progress.find(({ peerId }) => peerId === node.nodeId);
  const matchIndex = progress?.state === "replicate" ? progress.matchIndex : 0;
  const isInLeaderTerm = (index: number): boolean => entryAt(node, index)?.term === leader.term;
  // The follower has acknowledged entries to the leader, but has not reported them to the observer
  // yet.
  if (lastIndex < matchIndex) {
    const commit = Math.max(commitIndex, Math.min(matchIndex, leader.commitIndex));
    return withLogOf(leader, node, matchIndex, commit);
  }
  // Only the leader creates and commits entries of its term, so a follower cannot really be ahead
  // of it.
  const commit = isInLeaderTerm(commitIndex)
    ? Math.min(commitIndex, leader.commitIndex)
    : commitIndex;
  if (lastIndex > leader.lastIndex && isInLeaderTerm(lastIndex)) {
    return withLogOf(leader, node, leader.lastIndex, commit);
  }
  if (commit === commitIndex) return node;
  return { ...node, commitIndex: commit, appliedIndex: Math.min(node.appliedIndex, commit) };
}

/**
 * Copies the leader's entries through `lastIndex` to a follower. The logs are identical up to there
 * (Log Matching, section 5.3).
 */
function withLogOf(
  { entries }: ClusterNode,
  node: ClusterNode,
  lastIndex: number,
  commitIndex: number,
): ClusterNode {
  return {
    ...node,
    lastIndex,
    commitIndex,
    durableIndex: Math.min(Math.max(node.durableIndex, commitIndex), lastIndex),
    appliedIndex: Math.min(node.appliedIndex, commitIndex),
    entries: entries.filter(({ index }) => index <= lastIndex),
  };
}
