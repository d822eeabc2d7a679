/** Describes how a node answered a vote request, AppendEntries or InstallSnapshot. */
import {
  EDITED,
  ENTRIES_IN_VIEW_MAX,
  entryAt,
  nodeById,
  termAt,
  type MessageSummary,
} from "@raftarium/observer";
import { membersOf } from "@raftarium/raft";
import { formatEntries, type Decision, type ReceivedRequest } from "../rules/decision.ts";
import { refusalOf } from "../rules/replies.ts";
import type { RuleName } from "../rules/rules.ts";
import { check, mark, operand, type Comparison } from "../rules/evidence.ts";
import type { Moment } from "./decision.ts";

type Receipt = Pick<ReceivedRequest, "senderId" | "message" | "receiver">;

/** Returns the decision behind the reply that a node sends at this moment, if it sends one. */
export function replyDecision(moment: Moment): Decision | null {
  const { nodeId, body, request, verdict } = moment;
  if (request === undefined || body.kind !== "message-sent") return null;
  const { senderId, message } = request;
  const decision = describeReply(request, body.message, verdict?.rules[0]);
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

/** Returns the values that Raft compares for a request, whatever its receiver made of them. */
export function compareRequest(request: Receipt): Pick<Decision, "comparisons" | "entries"> {
  const { kind, reply, term, prevLogIndex } = request.message;
  if (reply) return {};
  if (term < request.receiver.term) return { comparisons: [compareTerms(request)] };
  if (kind === "append" || kind === "heartbeat")
    return { comparisons: comparePrevious(request), entries: entriesAt(request, prevLogIndex) };
  const logs = compareLogs(request);
  if (kind === "vote") return { ...logs, comparisons: [compareVote(request), ...logs.comparisons] };
  return kind === "pre-vote" ? logs : {};
}

export function compareTerms({ senderId, message, receiver }: Receipt): Comparison {
  return check(
    operand("request's term", message.term, senderId),
    operand("currentTerm", receiver.term, receiver.nodeId),
    message.term >= receiver.term,
    ["not stale", "stale"],
  );
}

function staleRequest(request: ReceivedRequest): Decision {
  return {
    action: `reject{s|} node ${request.senderId}'s request`,
    reason: `, because it is from term ${request.message.term}, and term ${request.receiver.term} has begun`,
    rule: "stale-requests",
    code: "reject-stale-term",
    mark: mark("rejected: stale term", "no"),
    comparisons: [compareTerms(request)],
  };
}

/** Compares the ends of two logs as the voter does: indexes matter only between equal terms. */
function compareLogs({ senderId, message, receiver }: Receipt) {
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

function compareVote({ senderId, message, receiver }: Receipt): Comparison {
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
  const isCurrent = "log is at least as up-to-date as {its|their} own";
  if (message.kind === "pre-vote") {
    return {
      ...logs,
      action: `would vote for node ${senderId}`,
      reason: logs.comparisons.some(({ tone }) => tone === "no") ? "" : `, whose ${isCurrent}`,
      note: "A PreVote changes neither currentTerm nor votedFor.",
      rule: "up-to-date",
      code: "grant-pre-vote",
      mark: mark(`yes to node ${senderId}`, "yes"),
    };
  }
  return {
    ...logs,
    action: `vote{s|} for node ${senderId} in term ${message.term}`,
    reason: `: {it has|they have} adopted that term and cast no other vote in it, and node ${senderId}'s ${isCurrent}`,
    rule: "one-vote",
    code: "grant-vote",
    mark: mark(`voted for node ${senderId}`, "yes"),
    comparisons: [compareVote(request), ...logs.comparisons],
  };
}

/** Describes a refused vote or PreVote. It has no reason while the voter's own is unknown. */
export function refusal(request: ReceivedRequest, rule: RuleName | undefined): Decision {
  const { senderId, message, receiver } = request;
  const { nodeId, term, votedFor, leaderId } = receiver;
  const vote = message.kind === "vote" ? "vote" : "PreVote";
  const action = `refuse{s|} node ${senderId} a ${vote}`;
  const toAll = `refuse{s|} the candidates a ${vote}`;
  switch (refusalOf(request)) {
    case "longer-log": {
      const logs = compareLogs(request);
      const flaw = ["is less up-to-date", "ends in an older term", "is shorter"][
        logs.comparisons.length
      ];
      return {
        ...logs,
        action,
        reason: `, because node ${senderId}'s log ${flaw} than {its|their} own`,
        rule: message.prevLogIndex > receiver.lastIndex ? "terms-first" : "up-to-date",
        code: message.kind === "vote" ? "refuse-stale-log" : "refuse-pre-vote-for-stale-log",
        mark: mark("refused: has a newer log", "no"),
      };
    }
    case "has-voted": {
      const reason = `, because {it has|they have} already voted in term ${term}`;
      const common = {
        action,
        code: message.kind === "vote" ? "refuse-taken-vote" : "refuse-pre-vote-after-vote",
        mark: mark(
          `refused: voted for ${votedFor === nodeId ? "itself" : `node ${votedFor}`}`,
          "no",
        ),
      } as const;
      if (message.term > term)
        return {
          ...common,
          reason: `${reason}, and that vote is not on disk yet`,
          rule: "pre-vote",
        };
      return {
        ...common,
        reason,
        summary: { action: `refuse{s|} the other candidates a ${vote}`, reason },
        rule: rule === "persist-vote" ? rule : "one-vote",
        comparisons: [compareVote(request)],
      };
    }
    case "hears-leader": {
      const reason = formatLiveLeader(leaderId);
      return {
        action,
        reason,
        summary: { action: toAll, reason },
        rule: message.kind === "vote" ? "yield-to-leader" : "pre-vote",
        code: message.term > term ? "refuse-in-lease" : "refuse-for-leader",
        mark: mark("refused: still has a leader", "no"),
        comparisons: [],
      };
    }
    default: {
      const refused = { action, mark: mark("refused", "no") };
      if (receiver.bug !== EDITED) return refused;
      const claimed = request.refusal === "has-voted" ? "one-vote" : "up-to-date";
      return { ...refused, ...compareRequest(request), reason: "", rule: claimed, code: undefined };
    }
  }
}

function formatLiveLeader(leaderId: number | null): string {
  return leaderId === null
    ? ", because {it has|they have} recently heard from a leader"
    : `, because {it still regards|they still regard} node ${leaderId} as the leader`;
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

/** Performs the consistency check. It has no values if the view lacks the follower's entry. */
function comparePrevious({ senderId, message, receiver }: Receipt): Comparison[] {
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

function entriesAt({ senderId, receiver }: Receipt, index: number) {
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
    code: "reject-entries",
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
      code: "truncate",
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
  if (receiver.bug === EDITED && prevLogIndex > receiver.lastIndex) {
    const action = `accept{s|} AppendEntries with prevLogIndex ${prevLogIndex}`;
    return {
      ...compareRequest(request),
      action,
      rule: "consistency-check",
      mark: mark("accepted"),
    };
  }
  const added = formatEntries(receiver.lastIndex + 1, last);
  return {
    action: `store{s|} ${added}`,
    reason:
      prevLogIndex === 0
        ? ", because the request starts at the beginning of the log"
        : `, because {its log matches|their logs match} that of node ${senderId} at the preceding entry ${prevLogIndex}`,
    rule: "consistency-check",
    code: "store",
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
    reason: `: {it lacks|they lack} entry ${index} of term ${prevLogTerm}, so {it discards its log and resets its state machine|they discard their logs and reset their state machines} to the state after that entry`,
    rule: "install-snapshot",
    code: "install-snapshot",
    mark: mark("installed the snapshot", "yes"),
    comparisons: [{ left, right, result: "snapshot is ahead", tone: "yes" }],
  };
}
