/** Describes how a node answered or ignored a request, with the messages that it exchanged. */
import { entryAt, nodeById, termAt } from "@raftarium/observer";
import { membersOf } from "@raftarium/raft";
import { entriesAt } from "../rules/appends.ts";
import type { Decision, ReceivedRequest } from "../rules/decision.ts";
import { mark, operand } from "../rules/evidence.ts";
import { compareTerms } from "../rules/replies.ts";
import { formatLiveLeader } from "../rules/votes.ts";
import { isStep, type Moment } from "./decision.ts";

/** Returns the decision behind the reply that a node sends at this moment, if it sends one. */
export function replyDecision(moment: Moment): Decision | null {
  const { nodeId, body, request, verdict } = moment;
  if (request === undefined || body.kind !== "message-sent") return null;
  const { senderId, message } = request;
  const isInstalled = message.kind === "snapshot" && body.message.success;
  const decision = isStep(verdict) ? verdict : isInstalled ? installation(request) : null;
  if (decision === null) return null;
  const series = `${decision.rule} ${body.message.success} ${senderId}`;
  const messages = [{ source: senderId, target: nodeId, message }];
  return {
    series,
    ...decision,
    messages,
    reply: replyOf(moment),
    isInferred: true,
    isShareable: true,
  };
}

/** Returns the message that a node sends at a moment at which it answers a request. */
export function replyOf({ nodeId, body }: Moment): Decision["reply"] {
  if (body.kind !== "message-sent") return undefined;
  return { source: nodeId, target: body.target, message: body.message };
}

/** Returns the decision if a node answers the AppendEntries that has made it follow the sender. */
export function recognition({ nodeId, request, view }: Moment): Decision | null {
  if (request === undefined) return null;
  const { senderId, message, receiver } = request;
  const { kind, term, prevLogIndex, entryCount } = message;
  const isLater = term > receiver.term;
  const isNews = isLater || (term === receiver.term && receiver.leaderId === null);
  if (!isNews || (kind !== "append" && kind !== "heartbeat")) return null;
  const first = entryCount > 0 ? entryAt(nodeById(view, senderId)!, prevLogIndex + 1) : undefined;
  const noOp = first?.kind === "no-op" ? first : undefined;
  return {
    action: `follow{s|} node ${senderId}`,
    reason: `, because its AppendEntries shows that it leads ${isLater ? "the higher " : ""}term ${term}`,
    note:
      noOp &&
      `The request carries entry ${noOp.index}, the no-op with which a leader begins its term. Committing it also commits all earlier entries (section 8).`,
    rule: isLater ? "higher-term" : "yield-to-leader",
    code: isLater ? "follow-later-leader" : "follow-leader",
    mark: mark(`follows node ${senderId}`, "yes"),
    comparisons: [compareTerms(request)],
    messages: [{ source: senderId, target: nodeId, message }],
    entries: noOp ? entriesAt(request, noOp.index) : [],
    isShareable: true,
    isInferred: true,
  };
}

/** Describes a vote request of a later term, on the assumption that its receiver ignores it. */
export function ignoredRequest({ body, before, inbox }: Moment): Decision | null {
  if (body.kind !== "message-received" || before.leaderId === null) return null;
  const { kind, reply, term } = body.message;
  if (kind !== "vote" || reply || term <= before.term) return null;
  // A removed node's request may be ignored for its log instead.
  if (!membersOf(before.configuration).includes(body.id.source)) return null;
  return {
    action: `ignore{s|} node ${body.id.source}'s vote request`,
    reason: formatLiveLeader(before.leaderId),
    rule: "live-leader",
    code: "ignore-in-lease",
    mark: mark("ignored: has a leader", "no"),
    messages: inbox.slice(-1),
    isShareable: true,
    isInferred: true,
  };
}

function installation(request: ReceivedRequest): Decision | null {
  const { senderId, message, receiver } = request;
  const { prevLogIndex: index, prevLogTerm } = message;
  if (index <= receiver.commitIndex || termAt(receiver, index) === prevLogTerm) return null;
  const left = operand("lastIncludedIndex", index, senderId);
  const right = operand("commitIndex", receiver.commitIndex, receiver.nodeId);
  return {
    action: "install{s|} the leader's snapshot",
    reason: `: {it lacks|they lack} entry ${index} of term ${prevLogTerm}, so {it discards its log and resets its state machine|they discard their logs and reset their state machines} to the state after that entry`,
    rule: "install-snapshot",
    code: "install-snapshot",
    mark: mark("installed the snapshot", "yes"),
    comparisons: [{ left, right, result: "snapshot is ahead", tone: "yes" }],
  };
}
