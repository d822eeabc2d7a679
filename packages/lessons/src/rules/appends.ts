/** Explains a follower's reply to AppendEntries. */
import { ENTRIES_IN_VIEW_MAX, termAt } from "@raftarium/observer";
import { formatEntries, ruleVerdict } from "./decision.ts";
import type { Receipt, ReceivedRequest, RuleVerdict } from "./decision.ts";
import { check, mark, operand, type Comparison, type Evidence } from "./evidence.ts";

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

export function entriesAt({ senderId, receiver }: Receipt, index: number): Evidence["entries"] {
  return [senderId, receiver.nodeId].map((nodeId) => ({ nodeId, index }));
}

/** Lists the indexes from `first` to `last` that a view can show. */
function indexesOf(first: number, last: number): number[] {
  const length = Math.min(last - first + 1, ENTRIES_IN_VIEW_MAX);
  return Array.from({ length }, (_, at) => last - length + 1 + at);
}

export function comparePosition(request: Receipt): Evidence {
  const entries = entriesAt(request, request.message.prevLogIndex);
  return { comparisons: comparePrevious(request), entries };
}

/** Returns the term of the follower's entry at prevLogIndex if it is not prevLogTerm, or else null. */
function findOtherTerm({ message, receiver }: Receipt): number | null {
  const term = termAt(receiver, message.prevLogIndex);
  return term === message.prevLogTerm ? null : term;
}

export function explainRejection(request: ReceivedRequest): RuleVerdict {
  const { prevLogIndex: index, prevLogTerm } = request.message;
  const { lastIndex } = request.receiver;
  const otherTerm = findOtherTerm(request);
  const [flaw, detail] =
    index > lastIndex
      ? [
          "which {this follower lacks|these followers lack}",
          ` (its log ends at index ${lastIndex})`,
        ]
      : [
          `but {its|their} own entry ${index} is not from term ${prevLogTerm}`,
          otherTerm === null ? "" : ` (it is from term ${otherTerm})`,
        ];
  return ruleVerdict(otherTerm === null ? "notable" : "prevented", "consistency-check", {
    ...comparePosition(request),
    action: `reject{s|} AppendEntries with prevLogIndex ${index}`,
    reason: `: the request continues from the leader's entry ${index}, ${flaw}`,
    detail,
    code: "reject-entries",
    mark: mark("rejected", "no"),
  });
}

export function explainAcceptance(request: ReceivedRequest): RuleVerdict {
  const { prevLogIndex, prevLogTerm, entryCount } = request.message;
  const { lastIndex, bug } = request.receiver;
  const last = prevLogIndex + entryCount;
  const action = `accept{s|} AppendEntries with prevLogIndex ${prevLogIndex}`;
  if (bug !== undefined && prevLogIndex > lastIndex) {
    const acceptance = { ...comparePosition(request), action, mark: mark("accepted") };
    return ruleVerdict("notable", "consistency-check", acceptance);
  }
  const write = explainTruncation(request) ?? explainStore(request);
  const otherTerm = findOtherTerm(request);
  if (otherTerm !== null) {
    const reason = `, although its entry ${prevLogIndex} is from term ${otherTerm}, and not from term ${prevLogTerm}`;
    return ruleVerdict("violated", "consistency-check", { action, ...write, reason, detail: "" });
  }
  if (write !== null) return write;
  if (entryCount === 0)
    return ruleVerdict("routine", "consistency-check", { action, reason: formatMatch(request) });
  const outcome =
    last === lastIndex ? "changes nothing" : `keeps ${formatEntries(last + 1, lastIndex)}`;
  return ruleVerdict(last === lastIndex ? "notable" : "prevented", "truncate-on-conflict", {
    action: `already has ${formatEntries(prevLogIndex + 1, last)}`,
    reason: `. Nothing conflicts, so it ${outcome}`,
  });
}

function formatMatch({ senderId, message: { prevLogIndex } }: Receipt): string {
  return prevLogIndex === 0
    ? ", because the request starts at the beginning of the log"
    : `, because {its log matches|their logs match} that of node ${senderId} at the preceding entry ${prevLogIndex}`;
}

function explainStore(request: Receipt): RuleVerdict | null {
  const { prevLogIndex, entryCount } = request.message;
  const [first, last] = [request.receiver.lastIndex + 1, prevLogIndex + entryCount];
  if (entryCount === 0 || last < first) return null;
  return ruleVerdict("notable", ["append-new", "consistency-check"], {
    action: `store{s|} ${formatEntries(first, last)}`,
    reason: formatMatch(request),
    rule: "consistency-check",
    code: "store",
    mark: mark(`stored ${formatEntries(first, last)}`, "yes"),
    comparisons: comparePrevious(request),
    entries: [prevLogIndex, ...indexesOf(first, last)].flatMap((at) => entriesAt(request, at)),
  });
}

function explainTruncation(request: ReceivedRequest): RuleVerdict | null {
  const { senderId, message, receiver, replaced } = request;
  if (replaced === undefined) return null;
  const { index, newTerm } = replaced;
  const last = message.prevLogIndex + message.entryCount;
  const oldTerm = termAt(receiver, index);
  const isNeedless = oldTerm !== null && oldTerm === newTerm;
  const conflict = check(
    operand(`term of new entry ${index}`, newTerm ?? "?", senderId),
    operand(`term of entry ${index}`, oldTerm ?? "?", receiver.nodeId),
    isNeedless,
    ["no conflict", "a conflict"],
  );
  const cause = isNeedless
    ? ", although nothing conflicts"
    : ` once node ${senderId}, the leader of term ${message.term}, reaches {it|them}, because the terms at index ${index} conflict`;
  const hasTerms = !isNeedless && oldTerm !== null && newTerm !== null;
  return ruleVerdict(isNeedless ? "violated" : "notable", "truncate-on-conflict", {
    action: `delete{s|} {its|their} ${formatEntries(index, receiver.lastIndex)}`,
    reason: ` and store{s|} ${formatEntries(index, last)}${cause}`,
    detail: hasTerms ? ` (its term ${oldTerm} against the leader's term ${newTerm})` : "",
    code: "truncate",
    mark: mark(`replaced entry ${index}`),
    comparisons: [...comparePrevious(request), { ...conflict, isUnordered: true }],
    entries: [
      { nodeId: senderId, index },
      { nodeId: receiver.nodeId, index, ...(oldTerm !== null && { formerTerm: oldTerm }) },
      ...indexesOf(index + 1, last).flatMap((at) => entriesAt(request, at)),
    ],
  });
}
