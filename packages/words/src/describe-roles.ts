/** Describes role changes: campaigns, votes, election results and their reasons. */
import { isAsking, reasonText, votersText } from "@raftarium/observer";
import type { RoleReason, Term } from "@raftarium/raft";
import { detail, event, secondsWords, shared } from "./feed-words.ts";
import type { FeedEvent, DescribedEvent } from "./feed-words.ts";
import { say, strong, strongTerm } from "./pieces.ts";

type Change = DescribedEvent<"role-changed">;

export function describeRole(change: Change): FeedEvent | null {
  switch (change.body.role) {
    case "leader":
      return describeVictory(change);
    case "candidate":
    case "pre-candidate":
      return describeCampaign(change);
    case "follower":
    case "learner":
      return describeFollower(change);
  }
}

/**
 * Formats a tick count in seconds. A leader has no timer, so the tick duration may be taken from
 * another node.
 */
function ticksWords({ view, node }: Change, ticks: number): string {
  const timed = [node, ...view.nodes].find((other) => (other?.timer?.tickUs ?? 0) > 0);
  const tickUs = timed?.timer?.tickUs ?? 0;
  return tickUs > 0 ? secondsWords(ticks * tickUs) : `${ticks} ticks`;
}

/** The reasons whose text has the node itself as its implied subject. */
const ITS_OWN: ReadonlySet<RoleReason["kind"]> = new Set([
  "heard-no-leader",
  "heard-no-majority",
  "told-to-campaign",
  "heard-term",
  "voted",
  "became-voter",
  "lost-vote",
]);

function reasonWords(change: Change, why: RoleReason): string {
  const { nodeId, body } = change;
  if (why.kind === "heard-leader") return `node ${why.leaderId} leads term ${body.term}`;
  if (why.kind === "voted") return `has voted for node ${why.candidateId} already`;
  if (why.kind === "heard-term") return `heard of term ${body.term} from node ${why.from}`;
  return reasonText(why, nodeId, body.term, (ticks) => ticksWords(change, ticks));
}

/**
 * Formats a reason suffix such as ": it heard no majority for 12.0 s", falling back to the plain
 * text that older versions send.
 */
function becauseWords(change: Change): string {
  const { why, reason } = change.body;
  if (why === undefined) return reason === "" ? "" : `: ${reason}`;
  return `: ${ITS_OWN.has(why.kind) ? "it " : ""}${reasonWords(change, why)}`;
}

function describeVictory(change: Change): FeedEvent {
  const { nodeId, body } = change;
  const { term, why } = body;
  if (why?.kind !== "won") {
    return event(nodeId, say`leads ${strongTerm(term)}${becauseWords(change)}`);
  }
  const votes = why.votes.length === 1 ? "the vote" : "the votes";
  const voters = votersText(why.votes, nodeId);
  return event(nodeId, say`won ${strongTerm(term)} with ${votes} of ${voters}`);
}

function describeCampaign(change: Change): FeedEvent {
  const { nodeId, body, node } = change;
  const { role, term, why } = body;
  const step = (words: Parameters<typeof event>[1]) => event(nodeId, words, { turn: false });
  if (role === "candidate") {
    return step(say`stands for election in ${strongTerm(term)}${becauseWords(change)}`);
  }
  if (node !== undefined && isAsking(node)) {
    return step(say`was not answered by enough, and asks again about ${strongTerm(term + 1)}`);
  }
  const asks = say`asks whether it would win ${strongTerm(term + 1)}`;
  return why !== undefined && ITS_OWN.has(why.kind)
    ? step(say`${reasonWords(change, why)}, and ${asks}`)
    : step(say`${asks}${becauseWords(change)}`);
}

function describeFollower(change: Change): FeedEvent | null {
  const { nodeId, body, node } = change;
  const { term, leaderId, votedFor } = body;
  switch (node?.role) {
    case "leader":
      return event(nodeId, say`${strong("stepped down")}${becauseWords(change)}`);
    case "candidate":
      return describeDefeat(change, "lost the election of ", term);
    case "pre-candidate":
      return describeDefeat(change, "would not have won ", term + 1);
    default:
  }
  if (leaderId !== null && leaderId !== nodeId) {
    if (node?.leaderId === leaderId && node.term === term) return describeStep(change);
    return shared(nodeId, say`accepted node ${leaderId} as the leader of ${strongTerm(term)}`);
  }
  if (votedFor === null || (node?.votedFor === votedFor && node.term === term)) {
    return describeStep(change);
  }
  return shared(nodeId, say`voted for node ${votedFor} in ${strongTerm(term)}`);
}

/**
 * Describes a minor follower change, such as a new term or voting status, for traces only. The feed
 * reports its consequences.
 */
function describeStep(change: Change): FeedEvent {
  const { nodeId, body } = change;
  const { role, term, why } = body;
  return why !== undefined && ITS_OWN.has(why.kind)
    ? detail(nodeId, say`${reasonWords(change, why)}`)
    : detail(nodeId, say`is a ${role} in ${strongTerm(term)}${becauseWords(change)}`);
}

function describeDefeat(change: Change, lost: string, term: Term): FeedEvent {
  const { nodeId, body } = change;
  if (body.why?.kind === "refused") {
    return event(nodeId, say`${lost}${strongTerm(term)}: a majority refused`, { turn: false });
  }
  const words = say`${strong("gave up its election")}${becauseWords(change)}`;
  return event(nodeId, words, { turn: false });
}
