/** Summarizes a node's state in about three sentences for readers who are new to Raft. */
import {
  hasProcess,
  leaderOf,
  canDeliver,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import {
  formatEntryCount,
  formatNodes,
  plainTerm,
  richText,
  type TextSpan,
} from "@raftarium/narration";

export type Sentence = readonly TextSpan[];

/** Formats a set of peers, such as "node 1", "nodes 1 and 4" or "all 4 others". */
function formatPeers(nodeIds: readonly number[], others: number): string {
  return nodeIds.length === others && others > 2 ? `all ${others} others` : formatNodes(nodeIds);
}

function roleSentence(view: ClusterView, node: ClusterNode): Sentence {
  const { role, leaderId, nodeId, votesGranted } = node;
  const term = plainTerm(node.term);
  if (!hasProcess(node)) return richText`Was ${role} in ${term}.`;
  switch (role) {
    case "leader": {
      const leader = leaderOf(view);
      if (leader !== undefined && leader.term > node.term) {
        const other = richText`node ${leader.nodeId} leads ${plainTerm(leader.term)}`;
        return richText`Still believes that it leads ${term}; ${other}.`;
      }
      const voters = votesGranted.filter((id) => id !== nodeId).toSorted((a, b) => a - b);
      const votes = voters.length === 0 ? "" : `: ${formatNodes(voters)} voted for it`;
      return richText`Leads ${term}${votes}.`;
    }
    case "pre-candidate":
      return richText`Hears no leader, and asks whether it would win. It is in ${term}.`;
    case "candidate":
      return richText`Asks for votes, to lead ${term}.`;
    case "learner":
      return richText`Learns in ${term}: it gets the log, and has no vote.`;
    case "follower":
      return leaderId === null
        ? richText`Knows no leader in ${term}.`
        : richText`Follows node ${leaderId} in ${term}.`;
  }
}

function logSentence({ lastIndex, commitIndex }: ClusterNode): Sentence {
  if (lastIndex === 0) return richText`Its log is empty.`;
  const some = commitIndex === 0 ? "not committed yet" : `${commitIndex} of them committed`;
  return richText`Has ${formatEntryCount(lastIndex)}, ${commitIndex >= lastIndex ? "committed" : some}.`;
}

/** Describes which nodes receive a leader's heartbeats, or how any other node voted. */
function othersSentence(view: ClusterView, node: ClusterNode): Sentence | null {
  const { nodeId, role, votedFor } = node;
  if (!hasProcess(node) || node.health === "silent") return null;
  if (role === "leader") {
    if (node.health === "paused") return richText`Says nothing while it is paused.`;
    const others = view.nodes.filter((other) => other !== node);
    const reachable = others
      .filter(({ health }) => health === "running")
      // The playground cannot see partitions between attached hosts, so an attached node counts as
      // reachable only if it reports this node as its leader.
      .filter(({ clockErrorUs, leaderId }) => clockErrorUs === undefined || leaderId === nodeId)
      .map((other) => other.nodeId)
      .filter((other) => canDeliver(view, nodeId, other, "heartbeat"));
    if (others.length === 0) return null;
    const peers = reachable.length === 0 ? "no other node" : formatPeers(reachable, others.length);
    return richText`Is heard by ${peers}.`;
  }
  if (votedFor === null) return null;
  return richText`Voted for ${votedFor === nodeId ? "itself" : `node ${votedFor}`}.`;
}

export function nodeSentences(view: ClusterView, node: ClusterNode): readonly Sentence[] {
  const isSilent = node.health === "silent";
  const staleNote = isSilent ? richText`Gives no answer: this is what was last heard.` : null;
  return [
    staleNote,
    roleSentence(view, node),
    logSentence(node),
    othersSentence(view, node),
  ].filter((sentence) => sentence !== null);
}
