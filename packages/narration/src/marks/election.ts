/** Marks each node's part in an election: a candidate's votes, and a voter's decision. */
import { pluralize } from "@raftarium/bytes";
import {
  formatList,
  isCampaigning,
  isParticipating,
  type ClusterNode,
  type ClusterView,
} from "@raftarium/observer";
import type { NodeId, Term } from "@raftarium/raft";
import { formatRefusalReason } from "../refusals.ts";
import { tallyOf, type Mark } from "./mark.ts";

type NodeNamer = (nodeId: NodeId) => string;

function candidateMark(view: ClusterView, node: ClusterNode): Mark {
  const tally = tallyOf(view, node, node.votesGranted);
  const { has, needed, half } = tally;
  const votes = pluralize(has, node.role === "candidate" ? "vote" : "PreVote");
  return { wordings: [`${votes}${half && ` of ${half} voters`}, needs ${needed}`, votes], tally };
}

/** Returns the nodes whose votes reached the winner of a term after it had a majority. */
export function listLateVoters(winner: ClusterNode | undefined, term: Term): readonly NodeId[] {
  return winner?.lateVotes?.term === term ? winner.lateVotes.voters.toSorted((a, b) => a - b) : [];
}

function winnerMark(view: ClusterView, leader: ClusterNode, nameOf: NodeNamer): Mark {
  const votes = [...leader.votesGranted, ...listLateVoters(leader, leader.term)];
  const voters = view.nodes.map(({ nodeId }) => nodeId).filter((id) => votes.includes(id));
  const { has, needed } = tallyOf(view, leader, voters);
  if (has < needed || voters.length === 1) return { wordings: ["elected"], tone: "yes" };
  return { wordings: [`elected by ${formatList(voters.map(nameOf))}`, "elected"], tone: "yes" };
}

/** Returns the response that `candidate` has received from a voter, unless it is a granted vote. */
function responseMark(voterId: NodeId, candidate: ClusterNode, nameOf: NodeNamer): Mark | null {
  const { election } = candidate;
  const name = nameOf(candidate.nodeId);
  if (
    election?.preVote === true &&
    isCampaigning(candidate) &&
    election.granted.includes(voterId)
  ) {
    return { wordings: [`would vote for ${name}`, `PreVote: ${name}`] };
  }
  if (election?.rejected.includes(voterId) !== true) return null;
  const refusal = election.refusals.find(({ from }) => from === voterId);
  const refused = `refused ${name}`;
  return {
    wordings:
      refusal === undefined
        ? [refused]
        : [`${refused}: ${formatRefusalReason(refusal, nameOf)}`, refused],
    tone: "no",
  };
}

/** Returns a follower's response to a node that is trying to start a later term. */
export function laterElectionMarkOf(view: ClusterView, voter: ClusterNode): Mark | null {
  const [mark = null] = view.nodes
    .filter(
      (node) => node !== voter && isParticipating(node) && (node.election?.term ?? 0) > voter.term,
    )
    .flatMap((node) => responseMark(voter.nodeId, node, String) ?? []);
  return mark;
}

function markPart(view: ClusterView, node: ClusterNode, nameOf: NodeNamer): Mark | null {
  const { nodeId, role, term, votedFor } = node;
  if (role === "leader") return winnerMark(view, node, nameOf);
  if (isCampaigning(node) && node.votesGranted.length > 0) return candidateMark(view, node);
  if (role === "pre-candidate") return null;
  // A candidate counts its own vote only once that is durable.
  if (role === "candidate" || votedFor === nodeId) return { wordings: ["voted for itself"] };
  if (votedFor !== null) return { wordings: [`voted for ${nameOf(votedFor)}`], tone: "yes" };
  const [refusal = null] = view.nodes
    .filter(({ election }) => election?.term === term && !election.preVote)
    .flatMap((candidate) => responseMark(nodeId, candidate, nameOf) ?? []);
  return refusal;
}

/** Returns the node's part in the election of its term, or null if it is not known to have one. */
export function electionMarkOf(
  view: ClusterView,
  node: ClusterNode,
  nameOf: NodeNamer = String,
): Mark | null {
  const mark = markPart(view, node, nameOf);
  return mark === null || isCampaigning(node) ? mark : { ...mark, electionTerm: node.term };
}
