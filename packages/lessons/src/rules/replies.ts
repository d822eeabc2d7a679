/**
 * Explains a node's reply to RequestVote or AppendEntries. The outcome is always taken from the
 * actual reply. The node's state when the request arrived supplies the reason, or shows that a rule
 * was violated.
 */
import { EDITED, termAt, type MessageSummary } from "@raftarium/observer";
import { formatEntries, ruleVerdict, type ReceivedRequest, type RuleVerdict } from "./decision.ts";

/** The vote that a node was last seen to cast. Unlike `votedFor`, it outlives a faulty restart. */
export interface CastVote {
  readonly term: number;
  readonly candidateId: number;
  readonly incarnation: number;
}

export function explainReply(
  request: ReceivedRequest,
  reply: MessageSummary,
  earlierVote: CastVote | undefined,
): RuleVerdict | null {
  const { message, receiver } = request;
  if (!reply.success && message.term < receiver.term) {
    const text = `Node ${receiver.nodeId} rejects: the request has term ${message.term}, but the node is in term ${receiver.term}.`;
    return ruleVerdict("notable", "stale-requests", text);
  }
  if (message.kind === "pre-vote") return explainPreVote(request, reply.success);
  if (message.kind === "vote") return explainVote(request, reply.success, earlierVote);
  const isAppend = message.kind === "append" || message.kind === "heartbeat";
  return isAppend ? explainAppend(request, reply.success) : null;
}

/** Returns the reason why a candidate's log is less up-to-date than the voter's, or null. */
function staleLogOf({
  senderId,
  message,
  receiver,
}: ReceivedRequest): Omit<RuleVerdict, "effect"> | null {
  const { prevLogIndex: index, prevLogTerm: term } = message;
  const { lastIndex } = receiver;
  const lastTerm = termAt(receiver, lastIndex);
  if (lastTerm === null || term > lastTerm || (term === lastTerm && index >= lastIndex))
    return null;
  if (term === lastTerm) {
    const text = `its own log ends at index ${lastIndex} and node ${senderId}'s only at index ${index}, both in term ${term}`;
    return { rules: ["up-to-date"], text };
  }
  const text = `its last entry has term ${lastTerm}, and node ${senderId}'s has only term ${term}`;
  if (index <= lastIndex) return { rules: ["up-to-date"], text };
  const lengths = `even if node ${senderId}'s log is longer (${index} entries against ${lastIndex})`;
  return { rules: ["terms-first", "up-to-date"], text: `${text}, ${lengths}` };
}

/**
 * Returns the reason for a refused vote or PreVote: the reported one, or else the one that follows
 * from the voter's state in the order of the core's checks. Returns undefined if several may apply,
 * or if an edited voter's state does not support the reason that it reported.
 */
export function refusalOf(request: ReceivedRequest): ReceivedRequest["refusal"] {
  const { senderId, message, receiver, refusal } = request;
  const { term, leaderId, votedFor } = receiver;
  const isStale = staleLogOf(request) !== null;
  if (refusal !== undefined) {
    const isSupported = {
      "longer-log": isStale,
      "has-voted":
        votedFor !== null &&
        (message.term === term ? votedFor !== senderId : message.kind === "pre-vote"),
      "hears-leader": leaderId !== null,
      "later-term": true,
    }[refusal];
    return isSupported || receiver.bug !== EDITED ? refusal : undefined;
  }
  // The leader's lease is checked before the log, and no observation tells when it expires.
  if (message.kind === "pre-vote" && message.term > term)
    return isStale || leaderId === null ? undefined : "hears-leader";
  if (message.term === term && votedFor !== senderId) {
    if (leaderId !== null) return "hears-leader";
    if (votedFor !== null) return "has-voted";
  }
  return isStale ? "longer-log" : undefined;
}

function explainPreVote(request: ReceivedRequest, isGranted: boolean): RuleVerdict {
  const { senderId, message, receiver } = request;
  const node = `Node ${receiver.nodeId}`;
  if (isGranted) {
    const vote = `${node} would vote for node ${senderId}`;
    // PreVotes repeat in one term, so a correct node's late reply may belong to an earlier one.
    const flaw = receiver.bug === undefined ? null : staleLogOf(request);
    return flaw === null
      ? ruleVerdict("notable", "pre-vote", `${vote} in term ${message.term}.`)
      : ruleVerdict("violated", flaw.rules, `${vote}, although ${flaw.text}.`);
  }
  const refusal = `${node} would not vote for node ${senderId}`;
  const why = refusalOf(request);
  const stale = why === "longer-log" ? staleLogOf(request) : null;
  if (stale !== null) return ruleVerdict("prevented", stale.rules, `${refusal}: ${stale.text}.`);
  const reason =
    why === "hears-leader"
      ? `: ${formatLiveLeader(request)}`
      : why === "has-voted"
        ? `: it has voted in term ${receiver.term}`
        : "";
  return ruleVerdict("prevented", "pre-vote", `${refusal}${reason}.`);
}

function formatLiveLeader({ receiver: { nodeId, leaderId } }: ReceivedRequest): string {
  if (leaderId === null) return "it recently heard from a leader";
  return leaderId === nodeId ? "it is the leader" : `it still follows node ${leaderId}`;
}

function explainVote(
  request: ReceivedRequest,
  isGranted: boolean,
  earlier: CastVote | undefined,
): RuleVerdict {
  const { senderId, message, receiver } = request;
  const { term } = message;
  const node = `Node ${receiver.nodeId}`;
  const rivalId = [
    earlier?.term === term ? earlier.candidateId : null,
    receiver.term === term ? receiver.votedFor : null,
  ].find((nodeId) => nodeId !== null && nodeId !== senderId);
  const rival = rivalId === receiver.nodeId ? "itself" : `node ${rivalId}`;
  const hasRestarted = earlier?.term === term && earlier.incarnation < receiver.incarnation;
  const stale = staleLogOf(request);
  if (isGranted) {
    const vote = `${node} votes for node ${senderId}`;
    if (rivalId !== undefined) {
      return hasRestarted && receiver.votedFor === null
        ? ruleVerdict(
            "violated",
            "persist-vote",
            `${vote}: it has forgotten its vote for ${rival} in term ${term}.`,
          )
        : ruleVerdict(
            "violated",
            "one-vote",
            `${vote}, although it has voted for ${rival} in term ${term}.`,
          );
    }
    if (stale !== null)
      return ruleVerdict("violated", stale.rules, `${vote}, although ${stale.text}.`);
    const log = `index ${message.prevLogIndex}, term ${message.prevLogTerm}`;
    const text = `${vote}: it has cast no other vote in term ${term}, and the candidate's log (${log}) is not behind its own.`;
    return ruleVerdict("notable", ["one-vote", "up-to-date"], text);
  }
  const rejects = `${node} rejects node ${senderId}`;
  if (refusalOf(request) === "hears-leader")
    return ruleVerdict("notable", "yield-to-leader", `${rejects}: ${formatLiveLeader(request)}.`);
  if (rivalId !== undefined) {
    if (hasRestarted) {
      const text = `${rejects}: it restarted with votedFor = ${rivalId} for term ${term} on its disk.`;
      return ruleVerdict("prevented", ["persist-vote", "one-vote"], text);
    }
    const effect = rivalId === receiver.nodeId ? "notable" : "prevented";
    return ruleVerdict(
      effect,
      "one-vote",
      `${rejects}: it has already voted for ${rival} in term ${term}.`,
    );
  }
  if (stale !== null) return ruleVerdict("prevented", stale.rules, `${rejects}: ${stale.text}.`);
  return ruleVerdict("notable", "one-vote", `${rejects}.`);
}

function explainAppend(
  { message, receiver, replaced }: ReceivedRequest,
  isAccepted: boolean,
): RuleVerdict {
  const { prevLogIndex, prevLogTerm, entryCount } = message;
  const { lastIndex } = receiver;
  const node = `Node ${receiver.nodeId}`;
  const found = termAt(receiver, prevLogIndex);
  const isMismatch = found !== null && found !== prevLogTerm;
  const mismatch = `at prevLogIndex ${prevLogIndex} it has term ${found}, not ${prevLogTerm}`;
  if (!isAccepted) {
    if (isMismatch)
      return ruleVerdict("prevented", "consistency-check", `${node} rejects: ${mismatch}.`);
    const reason =
      prevLogIndex > lastIndex
        ? `prevLogIndex is ${prevLogIndex}, but its log ends at index ${lastIndex}`
        : `its entry at prevLogIndex ${prevLogIndex} does not have term ${prevLogTerm}`;
    return ruleVerdict("notable", "consistency-check", `${node} rejects: ${reason}.`);
  }
  if (isMismatch)
    return ruleVerdict("violated", "consistency-check", `${node} accepts, although ${mismatch}.`);
  if (receiver.bug === EDITED && prevLogIndex > lastIndex)
    return ruleVerdict("notable", "consistency-check", `${node} accepts the request.`);
  const last = prevLogIndex + entryCount;
  if (replaced !== undefined) {
    const { index, newTerm } = replaced;
    const oldTerm = termAt(receiver, index);
    const deletes = `${node} deletes ${formatEntries(index, lastIndex)}`;
    if (oldTerm !== newTerm || oldTerm === null) {
      const terms =
        oldTerm === null || newTerm === null
          ? "another term than the leader"
          : `term ${oldTerm}, and the leader has term ${newTerm}`;
      return ruleVerdict(
        "notable",
        "truncate-on-conflict",
        `${deletes}: at index ${index} it has ${terms}.`,
      );
    }
    const text = `${deletes} and appends ${formatEntries(index, last)}, although nothing conflicts.`;
    return ruleVerdict("violated", "truncate-on-conflict", text);
  }
  const match =
    prevLogIndex === 0
      ? "the request starts at the beginning of the log"
      : `at prevLogIndex ${prevLogIndex} it has term ${prevLogTerm}, like the leader`;
  if (entryCount === 0)
    return ruleVerdict("routine", "consistency-check", `${node} accepts: ${match}.`);
  if (last > lastIndex) {
    const text = `${node} appends ${formatEntries(lastIndex + 1, last)}: ${match}.`;
    return ruleVerdict("notable", ["append-new", "consistency-check"], text);
  }
  const has = `${node} already has ${formatEntries(prevLogIndex + 1, last)}. Nothing conflicts, so it`;
  return last === lastIndex
    ? ruleVerdict("notable", "truncate-on-conflict", `${has} changes nothing.`)
    : ruleVerdict(
        "prevented",
        "truncate-on-conflict",
        `${has} keeps ${formatEntries(last + 1, lastIndex)}.`,
      );
}
