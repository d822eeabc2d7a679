/** Predicts whether an election can succeed while the links and the processes stay as they are. */
import {
  canDeliver,
  canRoundTrip,
  isMajority,
  isParticipating,
  voterSetsOf,
} from "./reachability.ts";
import { electionRulesOf } from "./settings/timing.ts";
import { lastTermOf, type ClusterNode, type ClusterView } from "./view.ts";

/** Returns true if a node accepts a leader's heartbeats, or is that leader. */
function hears(view: ClusterView, node: ClusterNode, leader: ClusterNode): boolean {
  return leader.term >= node.term && canDeliver(view, leader.nodeId, node.nodeId, "heartbeat");
}

/**
 * Returns the running nodes whose election timer will expire, given that no leader reaches a
 * quorum. Without CheckQuorum, such a leader keeps resetting timers until it sees a later term.
 */
function nodesThatTimeOut(
  view: ClusterView,
  running: readonly ClusterNode[],
): readonly ClusterNode[] {
  const { preVote, checkQuorum } = electionRulesOf(view);
  if (checkQuorum) return running;
  const timingOut = new Set<ClusterNode>();
  const isLastingLeader = (node: ClusterNode): boolean =>
    node.role === "leader" &&
    !timingOut.has(node) &&
    !running.some(
      ({ nodeId, term }) =>
        term > node.term && canRoundTrip(view, node.nodeId, nodeId, "heartbeat"),
    );
  // Without PreVote, a voter that times out raises the term of every node that hears it.
  const isDisrupted = (node: ClusterNode): boolean =>
    !preVote &&
    [...timingOut].some(
      ({ nodeId, role }) => role !== "learner" && canDeliver(view, nodeId, node.nodeId, "vote"),
    );
  for (;;) {
    const leaders = running.filter(isLastingLeader);
    const next = running.find(
      (node) =>
        !timingOut.has(node) &&
        (isDisrupted(node) || !leaders.some((leader) => hears(view, node, leader))),
    );
    if (next === undefined) return [...timingOut];
    timingOut.add(next);
  }
}

/** Applies the election restriction (section 5.4.1). A log that was not observed passes it. */
function isUpToDate(candidate: ClusterNode, voter: ClusterNode): boolean {
  const [own, other] = [lastTermOf(candidate), lastTermOf(voter)];
  if (own === undefined || other === undefined) return true;
  return own === other ? candidate.lastIndex >= voter.lastIndex : own > other;
}

/**
 * Returns true if some voter will campaign, and reaches a quorum of nodes without a newer log. The
 * view must have no leader that reaches a quorum.
 */
export function canElectLeader(view: ClusterView): boolean {
  const running = view.nodes.filter(isParticipating);
  // A node that exchanges messages with a leader is about to have that leader's log.
  const logOwnerOf = (node: ClusterNode): ClusterNode =>
    running.find(
      (leader) =>
        leader.role === "leader" &&
        hears(view, node, leader) &&
        canRoundTrip(view, leader.nodeId, node.nodeId, "append"),
    ) ?? node;
  const { preVote } = electionRulesOf(view);
  return nodesThatTimeOut(view, running).some((candidate) => {
    if (candidate.role === "learner") return false;
    const votes = running
      .filter((voter) => isUpToDate(logOwnerOf(candidate), logOwnerOf(voter)))
      .map(({ nodeId }) => nodeId)
      .filter((nodeId) => canRoundTrip(view, candidate.nodeId, nodeId, "vote"))
      .filter((nodeId) => !preVote || canRoundTrip(view, candidate.nodeId, nodeId, "pre-vote"));
    const voterSets = voterSetsOf(view, candidate.configuration);
    return voterSets.every(({ voters }) => isMajority(votes, voters));
  });
}
