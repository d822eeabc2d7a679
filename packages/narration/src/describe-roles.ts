/** Describes role changes: campaigns, votes, election results and their reasons. */
import { agree } from "@raftarium/bytes";
import { EDITED, isCampaigning, reasonText, tickUsOf, votersText } from "@raftarium/observer";
import type { RoleReason, Term } from "@raftarium/raft";
import { traceOnlyEvent, feedEvent, sharedEvent } from "./feed-event.ts";
import type { FeedEvent, ObservationInContext } from "./feed-event.ts";
import { richText, strong, strongTerm } from "./spans.ts";
import { formatElapsed } from "./format.ts";

type Change = ObservationInContext<"role-changed">;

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

/** Formats a count of the node's own ticks as a duration. */
export function formatTicks({ view, node }: Change, ticks: number): string {
  const tickUs = node === undefined ? 0 : tickUsOf(view, node);
  if (tickUs === 0) return `${ticks} ticks`;
  return formatElapsed((ticks * tickUs) / 1000, view.speed);
}

/** The role-change reasons whose text has the node itself as its implied subject. */
const REASONS_WITHOUT_SUBJECT: ReadonlySet<RoleReason["kind"]> = new Set([
  "heard-no-leader",
  "heard-no-majority",
  "told-to-campaign",
  "heard-term",
  "voted",
  "became-voter",
  "lost-vote",
]);

function formatReason(change: Change, reason: RoleReason): string {
  const { nodeId, body } = change;
  if (reason.kind === "heard-leader") return `node ${reason.leaderId} leads term ${body.term}`;
  if (reason.kind === "voted") return `has voted for node ${reason.candidateId} already`;
  if (reason.kind === "heard-term") return `discovered term ${body.term} from node ${reason.from}`;
  if (reason.kind === "leader-handed-over") return "the leader sent it TimeoutNow";
  if (reason.kind === "would-win") return "a quorum granted its PreVote";
  if (reason.kind === "heard-no-leader")
    return `timed out after ${formatTicks(change, reason.ticks)}`;
  if (reason.kind === "heard-no-majority") {
    return `heard from no quorum for ${formatTicks(change, reason.ticks)}`;
  }
  return reasonText(reason, nodeId, body.term, (ticks) => formatTicks(change, ticks));
}

/**
 * Formats a reason suffix such as ": it heard from no quorum for 12.0 s", falling back to the plain
 * text that older versions send.
 */
function formatReasonSuffix(change: Change): string {
  const { why, reason } = change.body;
  if (why === undefined) return reason === "" ? "" : `: ${reason}`;
  return `: ${REASONS_WITHOUT_SUBJECT.has(why.kind) ? "it " : ""}${formatReason(change, why)}`;
}

function describeVictory(change: Change): FeedEvent {
  const { nodeId, body } = change;
  const { term, why } = body;
  if (why?.kind !== "won") {
    return feedEvent(nodeId, richText`leads ${strongTerm(term)}${formatReasonSuffix(change)}`);
  }
  const votes = agree(why.votes.length, "the vote");
  const voters = votersText(why.votes, nodeId);
  return feedEvent(nodeId, richText`won ${strongTerm(term)} with ${votes} of ${voters}`);
}

function describeCampaign(change: Change): FeedEvent {
  const { nodeId, body, node } = change;
  const { role, term, why } = body;
  const step = (words: Parameters<typeof feedEvent>[1]) =>
    feedEvent(nodeId, words, { isBarrier: false });
  if (role === "candidate") {
    // The requests leave only once the new term is on disk.
    const verb = (node?.disk.delayMs ?? 0) > 0 ? "became a candidate" : "sent RequestVote";
    return step(richText`${verb} for ${strongTerm(term)}${formatReasonSuffix(change)}`);
  }
  if (node !== undefined && isCampaigning(node) && (why !== undefined || node.bug !== EDITED)) {
    return step(richText`got no quorum in time; retrying PreVote for ${strongTerm(term + 1)}`);
  }
  const asks = richText`started PreVote for ${strongTerm(term + 1)}`;
  return why !== undefined && REASONS_WITHOUT_SUBJECT.has(why.kind)
    ? step(richText`${formatReason(change, why)}; ${asks}`)
    : step(richText`${asks}${formatReasonSuffix(change)}`);
}

function describeFollower(change: Change): FeedEvent | null {
  const { nodeId, body, node } = change;
  const { term, leaderId, votedFor } = body;
  switch (node?.role) {
    case "leader":
      return feedEvent(nodeId, richText`${strong("stepped down")}${formatReasonSuffix(change)}`);
    case "candidate":
      return describeDefeat(change, "lost the election of ", term);
    case "pre-candidate":
      return describeDefeat(change, "lost the PreVote for ", term + 1);
    default:
  }
  if (leaderId !== null && leaderId !== nodeId) {
    if (node?.leaderId === leaderId && node.term === term) return describeMinorChange(change);
    return sharedEvent(
      nodeId,
      richText`accepted node ${leaderId} as the leader of ${strongTerm(term)}`,
    );
  }
  if (votedFor === null || (node?.votedFor === votedFor && node.term === term)) {
    return describeMinorChange(change);
  }
  return sharedEvent(nodeId, richText`voted for node ${votedFor} in ${strongTerm(term)}`);
}

/**
 * Describes a minor change of a follower, such as a new term or voting status. The description
 * appears only in traces; the event feed reports the change's consequences instead.
 */
function describeMinorChange(change: Change): FeedEvent {
  const { nodeId, body } = change;
  const { role, term, why } = body;
  return why !== undefined && REASONS_WITHOUT_SUBJECT.has(why.kind)
    ? traceOnlyEvent(nodeId, richText`${formatReason(change, why)}`)
    : traceOnlyEvent(
        nodeId,
        richText`is a ${role} in ${strongTerm(term)}${formatReasonSuffix(change)}`,
      );
}

function describeDefeat(change: Change, lost: string, term: Term): FeedEvent {
  const { nodeId, body } = change;
  if (body.why?.kind === "refused") {
    return feedEvent(nodeId, richText`${lost}${strongTerm(term)}: a majority rejected it`, {
      isBarrier: false,
    });
  }
  if (body.why?.kind === "withdrew") {
    const withdrew = richText`withdrew from the PreVote for ${strongTerm(term)} in favor of node ${body.why.rivalId}`;
    return feedEvent(nodeId, withdrew, { isBarrier: false });
  }
  const words = richText`${strong("abandoned its election")}${formatReasonSuffix(change)}`;
  return feedEvent(nodeId, words, { isBarrier: false });
}
