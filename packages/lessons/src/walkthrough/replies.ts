/** Describes how a node answered a vote request, AppendEntries or InstallSnapshot. */
import {
  ENTRIES_IN_VIEW_MAX,
  termAt,
  type ClusterNode,
  type MessageSummary,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { formatEntries, type ReceivedRequest } from "../rules/decision.ts";
import type { RuleName } from "../rules/rules.ts";
import { check, mark, operand, type Comparison, type Decision, type Moment } from "./decision.ts";

/** Returns the decision behind the reply that a node sends at this moment, if it sends one. */
export function replyDecision({ nodeId, body, request, verdict }: Moment): Decision | null {
  if (request === undefined || body.kind !== "message-sent") return null;
  const { senderId, message } = request;
  const decision = describeReply(request, body.message, verdict?.rules[0]);
  if (decision === null) return null;
  const series = `${decision.rule} ${body.message.success} ${senderId}`;
  const messages = [{ source: senderId, target: nodeId, message }];
  return { series, ...decision, messages, isInferred: true };
}

function describeReply(
  request: ReceivedRequest,
  { kind, success }: MessageSummary,
  rule: RuleName | undefined,
): Decision | null {
  if (rule === "stale-requests") return staleRequest(request);
  if (kind === "snapshot") return success ? installation(request) : null;
  if (rule === undefined) return null;
  if (kind === "vote" || kind === "pre-vote")
    return success ? grant(request) : refusal(request, rule);
  return success ? acceptance(request) : rejection(request);
}

export function compareTerms({ senderId, message, receiver }: ReceivedRequest): Comparison {
  return check(
    operand("request's term", message.term, senderId),
    operand("currentTerm", receiver.term, receiver.nodeId),
    message.term >= receiver.term,
    ["no newer term", "stale"],
  );
}

function staleRequest(request: ReceivedRequest): Decision {
  return {
    action: `reject{s|} node ${request.senderId}'s request`,
    reason: `, because it is from term ${request.message.term}, and term ${request.receiver.term} has begun`,
    rule: "stale-requests",
    mark: mark("rejected: stale term", "no"),
    comparisons: [compareTerms(request)],
  };
}

/** Compares the ends of two logs as the voter does: indexes matter only between equal terms. */
function compareLogs({ senderId, message, receiver }: ReceivedRequest) {
  const { nodeId, lastIndex } = receiver;
  const { prevLogIndex: index, prevLogTerm: term } = message;
  const entries = [
    { nodeId: senderId, index },
    { nodeId, index: lastIndex },
  ];
  const lastTerm = termAt(receiver, lastIndex);
  if (lastTerm === null) return { entries, comparisons: [] };
  const left = operand("lastLogTerm", term, senderId);
  const right = operand("last term", lastTerm, nodeId);
  const indexes = check(
    operand("lastLogIndex", index, senderId),
    operand("last index", lastIndex, nodeId),
    index >= lastIndex,
    ["not shorter", "shorter log"],
  );
  const comparisons: Comparison[] =
    term === lastTerm
      ? [{ left, right, result: "same last term" }, indexes]
      : [check(left, right, term > lastTerm, ["newer log", "older log"])];
  return { entries, comparisons };
}

function compareVote({ senderId, message, receiver }: ReceivedRequest): Comparison {
  const votedFor = receiver.term === message.term ? receiver.votedFor : null;
  return check(
    operand("candidateId", `node ${senderId}`),
    operand(
      `earlier vote in term ${message.term}`,
      votedFor ? `node ${votedFor}` : "none",
      receiver.nodeId,
    ),
    votedFor === null || votedFor === senderId,
    ["vote is free", "vote is taken"],
  );
}

function grant(request: ReceivedRequest): Decision {
  const { senderId, message } = request;
  const logs = compareLogs(request);
  const isCurrent = `node ${senderId}'s log is at least as up-to-date as {its|their} own`;
  if (message.kind === "pre-vote") {
    return {
      ...logs,
      action: `would vote for node ${senderId}`,
      reason: `, because ${isCurrent}`,
      rule: "up-to-date",
      mark: mark(`yes to node ${senderId}`, "yes"),
    };
  }
  return {
    ...logs,
    action: `vote{s|} for node ${senderId} in term ${message.term}`,
    reason: `: {it has|they have} adopted that term and cast no other vote in it, and ${isCurrent}`,
    rule: "one-vote",
    mark: mark(`voted for node ${senderId}`, "yes"),
    comparisons: [compareVote(request), ...logs.comparisons],
  };
}

function refusal(request: ReceivedRequest, rule: RuleName): Decision {
  const { senderId, message, receiver } = request;
  const action = `refuse{s|} node ${senderId} a ${message.kind === "vote" ? "vote" : "PreVote"}`;
  if (rule === "up-to-date" || rule === "terms-first") {
    const logs = compareLogs(request);
    const flaw = logs.comparisons.length === 1 ? "ends in an older term" : "is shorter";
    const reason = `, because node ${senderId}'s log ${flaw} than {its|their} own`;
    return { ...logs, action, reason, rule, mark: mark("refused: own log is ahead", "no") };
  }
  const { nodeId, leaderId, term, votedFor } = receiver;
  if (term === message.term && votedFor !== null && votedFor !== senderId) {
    return {
      action,
      reason: `, because {it has|they have} already voted for ${votedFor === nodeId ? "{itself|themselves}" : "another candidate"} in term ${term}`,
      rule: rule === "persist-vote" ? rule : "one-vote",
      mark: mark(`refused: voted for ${votedFor === nodeId ? "itself" : `node ${votedFor}`}`, "no"),
      comparisons: [compareVote(request)],
    };
  }
  if (leaderId === null) return { action, rule, mark: mark("refused", "no") };
  return {
    ...compareLiveLeader(senderId, receiver),
    action,
    rule,
    mark: mark("refused: has a leader", "no"),
  };
}

function compareLiveLeader(senderId: NodeId, { nodeId, leaderId }: ClusterNode): Partial<Decision> {
  const left = operand("candidateId", `node ${senderId}`);
  const right = operand("known leader", `node ${leaderId}`, nodeId);
  return {
    reason: `, because {it still regards|they still regard} node ${leaderId} as the leader`,
    comparisons: [{ left, right, result: "has a leader", tone: "no" }],
  };
}

/** Describes a vote request of a later term, on the assumption that its receiver ignores it. */
export function ignoredRequest({ body, before, inbox }: Moment): Decision | null {
  if (body.kind !== "message-received" || before.leaderId === null) return null;
  const { kind, reply, term } = body.message;
  if (kind !== "vote" || reply || term <= before.term) return null;
  return {
    ...compareLiveLeader(body.id.source, before),
    action: `ignore{s|} node ${body.id.source}'s vote request`,
    rule: "live-leader",
    mark: mark("ignored: has a leader", "no"),
    messages: inbox.slice(-1),
    isInferred: true,
  };
}

/** Performs the consistency check. It has no values if the view lacks the follower's entry. */
function comparePrevious({ senderId, message, receiver }: ReceivedRequest): Comparison[] {
  const { prevLogIndex, prevLogTerm } = message;
  const { nodeId, lastIndex } = receiver;
  if (prevLogIndex > lastIndex) {
    const left = operand("prevLogIndex", prevLogIndex, senderId);
    const right = operand("last index", lastIndex, nodeId);
    return [{ left, right, result: "entry is missing", tone: "no" }];
  }
  const term = termAt(receiver, prevLogIndex);
  if (term === null || prevLogIndex === 0) return [];
  const left = operand("prevLogTerm", prevLogTerm, senderId);
  const right = operand(`term of entry ${prevLogIndex}`, term, nodeId);
  const results = [`match up to entry ${prevLogIndex}`, "logs differ"] as const;
  return [{ ...check(left, right, term === prevLogTerm, results), isUnordered: true }];
}

function entriesAt({ senderId, receiver }: ReceivedRequest, index: number) {
  return [senderId, receiver.nodeId].map((nodeId) => ({ nodeId, index }));
}

/** Lists the indexes from `first` to `last` that a view can show. */
function indexesOf(first: number, last: number): number[] {
  const length = Math.min(last - first + 1, ENTRIES_IN_VIEW_MAX);
  return Array.from({ length }, (_, at) => last - length + 1 + at);
}

function rejection(request: ReceivedRequest): Decision {
  const { prevLogIndex: index, prevLogTerm } = request.message;
  const flaw =
    index > request.receiver.lastIndex
      ? "which {this follower lacks|these followers lack}"
      : `but {its|their} own entry ${index} is not from term ${prevLogTerm}`;
  return {
    action: `reject{s|} AppendEntries with prevLogIndex ${index}`,
    reason: `: the request continues from the leader's entry ${index}, ${flaw}`,
    rule: "consistency-check",
    mark: mark("rejected", "no"),
    comparisons: comparePrevious(request),
    entries: entriesAt(request, index),
  };
}

/** Returns null if the request left the follower's log as it was. */
function acceptance(request: ReceivedRequest): Decision | null {
  const { senderId, message, receiver, replaced } = request;
  const { prevLogIndex, entryCount } = message;
  const last = prevLogIndex + entryCount;
  if (replaced !== undefined) {
    const { index, newTerm } = replaced;
    const oldTerm = termAt(receiver, index);
    const conflict = check(
      operand(`term of new entry ${index}`, newTerm ?? "?", senderId),
      operand(`term of entry ${index}`, oldTerm ?? "?", receiver.nodeId),
      oldTerm !== null && oldTerm === newTerm,
      ["no conflict", "a conflict"],
    );
    return {
      action: `delete{s|} {its|their} ${formatEntries(index, receiver.lastIndex)}`,
      reason: ` and store{s|} ${formatEntries(index, last)} once node ${senderId}, the leader of term ${message.term}, reaches {it|them}, because the terms at index ${index} conflict`,
      rule: "truncate-on-conflict",
      mark: mark(`replaced entry ${index}`),
      comparisons: [...comparePrevious(request), { ...conflict, isUnordered: true }],
      entries: [
        { nodeId: senderId, index },
        { nodeId: receiver.nodeId, index, ...(oldTerm !== null && { formerTerm: oldTerm }) },
        ...indexesOf(index + 1, last).flatMap((at) => entriesAt(request, at)),
      ],
    };
  }
  if (last <= receiver.lastIndex) return null;
  const added = formatEntries(receiver.lastIndex + 1, last);
  return {
    action: `store{s|} ${added}`,
    reason:
      prevLogIndex === 0
        ? ", because the request starts at the beginning of the log"
        : `, because {its log matches|their logs match} that of node ${senderId} at the preceding entry ${prevLogIndex}`,
    rule: "consistency-check",
    mark: mark(`stored ${added}`, "yes"),
    comparisons: comparePrevious(request),
    entries: [prevLogIndex, ...indexesOf(receiver.lastIndex + 1, last)].flatMap((at) =>
      entriesAt(request, at),
    ),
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
    reason: `, which replaces {its log|their logs} with the state after entry ${index}`,
    rule: "snapshot",
    mark: mark("installed the snapshot", "yes"),
    comparisons: [{ left, right, result: "snapshot is ahead", tone: "yes" }],
  };
}
