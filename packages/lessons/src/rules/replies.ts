/**
 * Explains a node's reply to RequestVote or AppendEntries. The outcome is always taken from the
 * actual reply. The node's state when the request arrived supplies the reason, or shows that a rule
 * was violated.
 */
import type { MessageSummary } from "@raftarium/observer";
import { comparePosition, explainAcceptance, explainRejection } from "./appends.ts";
import { ruleVerdict, type Receipt, type ReceivedRequest, type RuleVerdict } from "./decision.ts";
import { check, mark, operand, type Comparison, type Evidence } from "./evidence.ts";
import { compareCandidate, explainGrant, explainRefusal } from "./votes.ts";

export function explainReply(request: ReceivedRequest, reply: MessageSummary): RuleVerdict | null {
  const { senderId, message, receiver } = request;
  const { kind, term } = message;
  if (!reply.success && term < receiver.term) {
    return ruleVerdict("notable", "stale-requests", {
      action: `reject{s|} node ${senderId}'s request`,
      reason: `, because it is from term ${term}, and term ${receiver.term} has begun`,
      code: "reject-stale-term",
      mark: mark("rejected: stale term", "no"),
      comparisons: [compareTerms(request)],
    });
  }
  if (kind === "vote" || kind === "pre-vote")
    return reply.success ? explainGrant(request) : explainRefusal(request);
  if (kind !== "append" && kind !== "heartbeat") return null;
  return reply.success ? explainAcceptance(request) : explainRejection(request);
}

/** Returns the values that Raft compares for a request, whatever its receiver made of them. */
export function compareRequest(request: Receipt): Partial<Evidence> {
  const { kind, reply, term } = request.message;
  if (reply) return {};
  if (term < request.receiver.term) return { comparisons: [compareTerms(request)] };
  if (kind === "append" || kind === "heartbeat") return comparePosition(request);
  return kind === "vote" || kind === "pre-vote" ? compareCandidate(request) : {};
}

export function compareTerms({ senderId, message, receiver }: Receipt): Comparison {
  return check(
    operand("request's term", message.term, senderId),
    operand("currentTerm", receiver.term, receiver.nodeId),
    message.term >= receiver.term,
    ["not stale", "stale"],
  );
}
