/** Summarizes a node's state in about three sentences for readers who are new to Raft. */
import { agree } from "@raftarium/bytes";
import {
  hasProcess,
  isAttached,
  isUnobserved,
  leaderOf,
  canRoundTrip,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import { formatNodes, plainTerm, richText, type TextSpan } from "@raftarium/narration";

export type Sentence = readonly TextSpan[];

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
      return richText`Timed out in ${term}, and is running a PreVote.`;
    case "candidate":
      return richText`Is a candidate in ${term}.`;
    case "learner":
      return richText`Is a learner in ${term}: it receives the log, but does not vote.`;
    case "follower":
      return leaderId === null
        ? richText`Knows no leader in ${term}.`
        : richText`Follows node ${leaderId} in ${term}.`;
  }
}

function logSentence({ lastIndex, commitIndex }: ClusterNode): Sentence {
  if (lastIndex === 0) return richText`Its log is empty.`;
  // A node can lag in learning of commits, so this states only what it knows.
  return richText`Last log index ${lastIndex}, commit index ${commitIndex}.`;
}

/** Returns the other members of the node's configuration, or all other nodes if it is unknown. */
function peersOf(view: ClusterView, { nodeId, configuration }: ClusterNode): readonly number[] {
  const { voters, votersOutgoing, learners } = configuration;
  const members =
    voters.length > 0
      ? [...voters, ...votersOutgoing, ...learners]
      : view.nodes.map((other) => other.nodeId);
  return [...new Set(members)].filter((id) => id !== nodeId);
}

/** Describes how many followers respond to a leader, or how any other node voted. */
function othersSentence(view: ClusterView, node: ClusterNode): Sentence | null {
  const { nodeId, role, votedFor } = node;
  if (!hasProcess(node) || node.health === "silent") return null;
  if (role === "leader") {
    if (node.health === "paused") return richText`Sends nothing while it is paused.`;
    const others = peersOf(view, node);
    const reachable = view.nodes
      .filter((other) => others.includes(other.nodeId))
      // A node in a later term rejects this leader.
      .filter(({ term }) => term <= node.term)
      // The playground cannot see partitions between attached hosts, so an attached node counts as
      // reachable only if it reports this node as its leader.
      .filter((other) => !isAttached(other) || other.leaderId === nodeId)
      .map((other) => other.nodeId)
      .filter((other) => canRoundTrip(view, nodeId, other, "heartbeat"));
    if (others.length === 0) return null;
    const followers = agree(others.length, "follower");
    return richText`${reachable.length} of ${others.length} ${followers} responding.`;
  }
  if (votedFor === null) return null;
  return richText`Voted for ${votedFor === nodeId ? "itself" : `node ${votedFor}`}.`;
}

export function nodeSentences(view: ClusterView, node: ClusterNode): readonly Sentence[] {
  if (isUnobserved(node))
    return [richText`Has not been observed, so its role and log are unknown.`];
  const isSilent = node.health === "silent";
  const staleNote = isSilent ? richText`Does not respond: this is its last known state.` : null;
  return [
    staleNote,
    roleSentence(view, node),
    logSentence(node),
    othersSentence(view, node),
  ].filter((sentence) => sentence !== null);
}
