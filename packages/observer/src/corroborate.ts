/**
 * Checks what an edited node reports about votes, majorities and logs against the other
 * observations. An action is kept, and a reason that they do not support is removed. Readers
 * already handle that, because older versions report no reasons.
 */
import type { NodeId, RoleReason } from "@raftarium/raft";
import type { BodyOf, Observation, ObservationBody, RefusedVote } from "./observation.ts";
import { isMajority, isQuorum, reachesMajority } from "./reachability.ts";
import { reasonText } from "./reasons.ts";
import {
  EDITED,
  lacksEntry,
  nodeById,
  termAt,
  type ClusterNode,
  type ClusterView,
} from "./view.ts";

/** @param viewBefore returns the view before the observation. Most observations do not need it. */
export function corroborate(observation: Observation, viewBefore: () => ClusterView): Observation {
  const { nodeId, body } = observation;
  const isClaim =
    body.kind === "role-changed" ||
    body.kind === "votes-changed" ||
    (body.kind === "commit-advanced" && body.quorum !== undefined);
  if (!isClaim) return observation;
  const view = viewBefore();
  const node = nodeById(view, nodeId);
  if (node === undefined) return observation;
  // An unedited candidate forwards the reason of an edited voter.
  if (body.kind === "votes-changed") return { ...observation, body: checkTally(body, node, view) };
  if (node.bug !== EDITED) return observation;
  const checked =
    body.kind === "role-changed" ? checkRole(body, node, view) : checkCommit(body, node, view);
  return { ...observation, body: checked };
}

/**
 * Removes the voters whose recorded replies granted no vote in this election. A busy node omits
 * messages, so a missing reply disproves nothing, and the voter's own state can prove its vote.
 */
function castVotes(
  counted: readonly NodeId[],
  candidate: ClusterNode,
  view: ClusterView,
): NodeId[] {
  const { nodeId, role, term, voteReplies } = candidate;
  return counted.filter((voterId) => {
    if (voteReplies?.[voterId] !== false) return true;
    const voter = nodeById(view, voterId);
    return role === "candidate" && voter?.term === term && voter.votedFor === nodeId;
  });
}

function checkTally(
  { refusal, ...tally }: BodyOf<"votes-changed">,
  candidate: ClusterNode,
  view: ClusterView,
): ObservationBody {
  const isKept = refusal !== undefined && isRefusalSupported(refusal, candidate, view);
  return {
    ...tally,
    granted: castVotes(tally.granted, candidate, view),
    ...(isKept && { refusal }),
  };
}

function isRefusalSupported(
  { from, why, heededId }: RefusedVote,
  candidate: ClusterNode,
  view: ClusterView,
): boolean {
  const voter = nodeById(view, from);
  if (voter?.bug !== EDITED || why === "later-term") return true;
  if (why !== "longer-log") return heededId !== null;
  const [own, other] = [termAt(voter, voter.lastIndex), termAt(candidate, candidate.lastIndex)];
  if (own === null || other === null) return false;
  return own > other || (own === other && voter.lastIndex > candidate.lastIndex);
}

function checkRole(
  body: BodyOf<"role-changed">,
  node: ClusterNode,
  view: ClusterView,
): ObservationBody {
  const { why, ...change } = body;
  if (why?.kind === "won") {
    const won = { ...why, votes: castVotes(why.votes, node, view) };
    return { ...change, why: won, reason: reasonText(won, node.nodeId, body.term) };
  }
  return why === undefined || isReasonSupported(why, node, view) ? body : { ...change, reason: "" };
}

function isReasonSupported({ kind }: RoleReason, node: ClusterNode, view: ClusterView): boolean {
  const { nodeId, configuration, votesGranted, votesRejected, voteReplies = {} } = node;
  const voters = [...configuration.voters, ...configuration.votersOutgoing];
  switch (kind) {
    case "votes-alone":
      return isQuorum([nodeId], configuration);
    case "would-win":
      return isQuorum(votesGranted, configuration);
    case "undecided":
      return !isQuorum([...votesGranted, ...voters.filter((id) => voteReplies[id])], configuration);
    case "refused":
      return !isQuorum(
        voters.filter((id) => voteReplies[id] || !votesRejected.includes(id)),
        configuration,
      );
    case "heard-no-majority":
      return !reachesMajority(view, node);
    default:
      return true;
  }
}

function checkCommit(
  body: BodyOf<"commit-advanced">,
  leader: ClusterNode,
  view: ClusterView,
): ObservationBody {
  const { quorum, ...commit } = body;
  // A count below a majority justifies nothing, and shows the broken rule.
  if (quorum === undefined || !isMajority(quorum.acknowledgedBy, quorum.voters)) return body;
  const term = termAt(leader, body.commitIndex) ?? leader.term;
  const isContradicted = view.nodes.some(
    (node) =>
      quorum.acknowledgedBy.includes(node.nodeId) && lacksEntry(node, body.commitIndex, term),
  );
  return isContradicted || !isQuorum(quorum.acknowledgedBy, quorum) ? commit : body;
}
