/** Follows one linearizable read through the ReadIndex protocol (thesis section 6.4). */
import type { BodyOf } from "@raftarium/observer";
import type { LogIndex, NodeId } from "@raftarium/raft";
import { check, majorityOf, mark, operand, receivedFrom } from "./decision.ts";
import type { Comparison, Decision, Moment } from "./decision.ts";
import { applyDecision } from "./entry.ts";
import { compareTerms, replyDecision } from "./replies.ts";
import { leadershipChange, lossOf } from "./roles.ts";

/** A read that waits at a leader. Only the heartbeat rounds after `round` can confirm it. */
interface Waiting {
  readonly leaderId: NodeId;
  readonly round: number;
  /** The followers whose part in the confirmation has been shown, with its result. */
  readonly shown: Set<string>;
}

export class FollowedRead {
  /** The read index, once the serving node knows it. */
  index: LogIndex | null = null;
  readonly #nodeId: NodeId;
  #askedUs = Infinity;
  #waiting: Waiting | null = null;
  #confirmedIndex: LogIndex | null = null;

  /** @param nodeId the node that serves the read. */
  constructor(nodeId: NodeId) {
    this.#nodeId = nodeId;
  }

  take(moment: Moment): Decision | null {
    const change = this.index === null ? leadershipChange(moment) : null;
    if (change !== null) {
      const hasResigned = moment.body.kind === "role-changed";
      if (hasResigned && moment.nodeId === this.#waiting?.leaderId) this.#waiting = null;
      return change;
    }
    const decision =
      (moment.nodeId === this.#nodeId ? this.#atServer(moment) : null) ??
      (this.index === null ? this.#atLeader(moment) : null);
    return decision && { ...decision, isInferred: true };
  }

  #atServer(moment: Moment): Decision | null {
    const { nodeId, body, before, timeUs } = moment;
    if (this.index !== null) return applyDecision(moment, this.index);
    if (before.role === "leader")
      return this.#waiting?.leaderId === nodeId ? null : this.#hold(moment);
    if (!("message" in body) || body.message.kind !== "read-index") return null;
    if (body.kind === "message-sent" && !body.message.reply) {
      this.#askedUs = Math.min(this.#askedUs, timeUs);
      return {
        action: `asks node ${body.target} for a read index`,
        reason: ", because only the leader knows whether newer entries are committed",
        rule: "read-index",
        mark: mark("asks the leader"),
        comparisons: [compareWithLeader(nodeId, body.target)],
        series: "ask",
      };
    }
    if (body.kind !== "message-received" || body.message.matchIndex !== this.#confirmedIndex)
      return null;
    this.index = this.#confirmedIndex;
    const isApplied = before.appliedIndex >= this.index;
    return {
      ...compareApplied(moment, this.index),
      action: `receives the read index ${this.index}`,
      reason: isApplied
        ? ", which it has already applied"
        : ", and waits until it has applied that",
      mark: mark(isApplied ? "ready" : "waits"),
      messages: moment.inbox.slice(-1),
    };
  }

  #hold(moment: Moment): Decision {
    const { nodeId, readRound } = moment;
    this.#waiting = { leaderId: nodeId, round: readRound, shown: new Set() };
    return {
      ...majorityOf(moment, "confirmations", [nodeId]),
      action: "checks that it still leads",
      reason: ", because a newer leader could have committed writes that it has not seen",
      rule: "confirm-reads",
      messages: nodeId === this.#nodeId ? [] : moment.inbox.slice(-1),
      series: "hold",
    };
  }

  #atLeader(moment: Moment): Decision | null {
    const { nodeId, body, before } = moment;
    const isOurRequest =
      "sentAtUs" in body &&
      body.message.kind === "read-index" &&
      body.id.source === this.#nodeId &&
      body.sentAtUs >= this.#askedUs;
    if (isOurRequest && body.kind === "message-dropped")
      return { ...lossOf(moment, body, "the ReadIndex request"), rule: "read-index" };
    if (isOurRequest && body.kind === "message-received" && before.role === "leader")
      return this.#hold(moment);
    if (this.#waiting === null) return null;
    if (body.kind !== "read-confirmed") return heartbeatOf(moment, this.#waiting);
    return nodeId === this.#waiting.leaderId ? this.#confirm(moment, body, this.#waiting) : null;
  }

  #confirm(moment: Moment, body: BodyOf<"read-confirmed">, { round }: Waiting): Decision | null {
    const { nodeId, readRound, inbox } = moment;
    const { index, acknowledgedBy } = body;
    // With few voters, the follower's request is itself the confirmation that the leader needs.
    const isByRequest = inbox.at(-1)?.message.kind === "read-index";
    const isOurs = isByRequest ? inbox.at(-1)?.source === this.#nodeId : readRound > round;
    if (!isOurs && acknowledgedBy.length > 0) return null;
    this.#waiting = null;
    this.#confirmedIndex = index;
    if (nodeId === this.#nodeId) this.index = index;
    const count = majorityOf(moment, "confirmations", [nodeId, ...acknowledgedBy]);
    const isLease =
      moment.verdict?.effect !== "violated" && count.comparisons.some(({ tone }) => tone === "no");
    const cause = isLease
      ? "its lease from a majority shows"
      : "a majority, including itself, has confirmed";
    return {
      ...(isLease ? { mark: mark("holds a lease", "yes") } : count),
      action: `allows the read at index ${index}`,
      reason: `, its commitIndex when the check began, because ${cause} that it still leads`,
      rule: "confirm-reads",
      messages: receivedFrom(moment, acknowledgedBy, (each) => each.readRound > round),
      entries: [{ nodeId, index }],
    };
  }
}

/** Returns a follower's first answer to a round that can confirm the read, or its first loss. */
function heartbeatOf(moment: Moment, { leaderId, round, shown }: Waiting): Decision | null {
  const { nodeId, body, request } = moment;
  const isLoss = body.kind === "message-dropped";
  const { senderId, message } = isLoss ? { ...body, senderId: body.id.source } : (request ?? {});
  const key = `${nodeId} ${isLoss}`;
  if (senderId !== leaderId || !message || message.readRound <= round || shown.has(key))
    return null;
  shown.add(key);
  if (isLoss) return { ...lossOf(moment, body, "the heartbeat"), rule: "confirm-reads" };
  const terms = compareTerms(request!);
  if (terms.tone === "no") return replyDecision(moment);
  return {
    action: `confirm{s|} node ${leaderId} as the leader`,
    reason: ` by answering its heartbeat, because {it has|they have} seen no term after ${message.term}`,
    rule: "confirm-reads",
    mark: mark("confirmed", "yes"),
    comparisons: [terms],
    messages: [{ source: leaderId, target: nodeId, message }],
    series: "confirm",
  };
}

export function compareWithLeader(nodeId: NodeId, leaderId: NodeId | null): Comparison {
  const left = operand("received by", `node ${nodeId}`);
  const right = operand("known leader", leaderId === null ? "none" : `node ${leaderId}`, nodeId);
  return check(left, right, nodeId === leaderId, ["the leader", "not the leader"]);
}

export function compareApplied(
  { nodeId, before: { appliedIndex } }: Moment,
  index: LogIndex,
): Pick<Decision, "rule" | "comparisons" | "entries"> {
  const [left, right] = [
    operand("lastApplied", appliedIndex, nodeId),
    operand("read index", index),
  ];
  const comparison = check(left, right, appliedIndex >= index, ["up to date", "behind"]);
  return { rule: "read-index", comparisons: [comparison], entries: [{ nodeId, index }] };
}
