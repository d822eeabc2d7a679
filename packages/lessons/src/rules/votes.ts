/** Explains a node's reply to RequestVote or PreVote. */
import { termAt } from "@raftarium/observer";
import { ruleVerdict } from "./decision.ts";
import type { Decision, Receipt, ReceivedRequest, RuleVerdict } from "./decision.ts";
import { check, mark, operand, type Comparison, type Evidence } from "./evidence.ts";

/** Compares the ends of two logs as the voter does: indexes matter only between equal terms. */
function compareLogs({ senderId, message, receiver }: Receipt): Evidence {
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

/** Returns the comparisons on which a vote or a PreVote depends. */
export function compareCandidate(request: Receipt): Evidence {
  const logs = compareLogs(request);
  if (request.message.kind === "pre-vote") return logs;
  return { ...logs, comparisons: [compareVote(request), ...logs.comparisons] };
}

/** Says why a candidate's log is less up-to-date than the voter's, or returns null if it is not. */
function describeStaleLog(request: Receipt) {
  const { senderId, message, receiver } = request;
  const [terms, indexes] = compareLogs(request).comparisons;
  const decisive = indexes ?? terms;
  if (decisive?.tone !== "no") return null;
  const values = `${decisive.left.value} against ${decisive.right.value}`;
  const isLonger = message.prevLogIndex > receiver.lastIndex;
  const lengths = `, even if it has ${message.prevLogIndex} entries against ${receiver.lastIndex}`;
  return {
    rules: isLonger ? (["terms-first", "up-to-date"] as const) : (["up-to-date"] as const),
    flaw: `node ${senderId}'s log ${indexes ? "is shorter" : "ends in an older term"} than {its|their} own`,
    detail: indexes
      ? ` (last index ${values}, both in term ${message.prevLogTerm})`
      : ` (last term ${values}${isLonger ? lengths : ""})`,
  };
}

/** Describes the voter's vote for another candidate in the request's term, if it has cast one. */
function describeRival({ senderId, message: { term }, receiver, earlierVote }: ReceivedRequest) {
  const earlier = earlierVote?.term === term ? earlierVote : undefined;
  const rivalId = [earlier?.candidateId, receiver.term === term ? receiver.votedFor : null].find(
    (nodeId) => nodeId !== undefined && nodeId !== null && nodeId !== senderId,
  );
  if (rivalId === undefined) return null;
  return {
    name: rivalId === receiver.nodeId ? "itself" : `node ${rivalId}`,
    hasRestarted: earlier !== undefined && earlier.incarnation < receiver.incarnation,
  };
}

function describeGrant({ senderId, message }: Receipt): Decision {
  if (message.kind === "vote") {
    const action = `vote{s|} for node ${senderId} in term ${message.term}`;
    return { action, code: "grant-vote", mark: mark(`voted for node ${senderId}`, "yes") };
  }
  return {
    action: `would vote for node ${senderId}`,
    note: "A PreVote changes neither currentTerm nor votedFor.",
    code: "grant-pre-vote",
    mark: mark(`yes to node ${senderId}`, "yes"),
  };
}

export function explainGrant(request: ReceivedRequest): RuleVerdict {
  const { senderId, message, receiver } = request;
  const isPreVote = message.kind === "pre-vote";
  const grant = { ...compareCandidate(request), ...describeGrant(request) };
  const rival = isPreVote ? null : describeRival(request);
  if (rival?.hasRestarted && receiver.votedFor === null) {
    const reason = `: it has forgotten its vote for ${rival.name}`;
    return ruleVerdict("violated", "persist-vote", { ...grant, reason });
  }
  if (rival !== null) {
    const reason = `, although it has voted for ${rival.name} in that term`;
    return ruleVerdict("violated", "one-vote", { ...grant, reason });
  }
  const stale = describeStaleLog(request);
  // PreVotes repeat in one term, so a correct node's late reply may belong to an earlier one.
  if (stale !== null && isPreVote && receiver.bug === undefined)
    return ruleVerdict("notable", "pre-vote", { ...grant, rule: "up-to-date" });
  if (stale !== null) {
    const { rules, flaw, detail } = stale;
    return ruleVerdict("violated", rules, { ...grant, reason: `, although ${flaw}`, detail });
  }
  const isCurrent = "log is at least as up-to-date as {its|their} own";
  if (isPreVote) {
    const reason = `, whose ${isCurrent}`;
    return ruleVerdict("notable", "pre-vote", { ...grant, reason, rule: "up-to-date" });
  }
  const reason = `: {it has|they have} adopted that term and cast no other vote in it, and node ${senderId}'s ${isCurrent}`;
  return ruleVerdict("notable", ["one-vote", "up-to-date"], { ...grant, reason });
}

/**
 * Returns the reason for a refused vote or PreVote: the reported one, or else the one that follows
 * from the voter's state in the order of the core's checks. Returns undefined if several may apply,
 * or if a changed voter's state does not support the reason that it reported.
 */
function refusalOf(request: ReceivedRequest): ReceivedRequest["refusal"] {
  const { senderId, message, receiver, refusal } = request;
  const { term, leaderId, votedFor } = receiver;
  const isStale = describeStaleLog(request) !== null;
  if (refusal !== undefined) {
    const isSupported = {
      "longer-log": isStale,
      "has-voted":
        votedFor !== null &&
        (message.term === term ? votedFor !== senderId : message.kind === "pre-vote"),
      "hears-leader": leaderId !== null,
      "later-term": true,
    }[refusal];
    return isSupported || receiver.bug === undefined ? refusal : undefined;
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

/** Explains a refused vote or PreVote. It has no reason while the voter's own is unknown. */
export function explainRefusal(request: ReceivedRequest): RuleVerdict {
  const { senderId, message, receiver } = request;
  const isVote = message.kind === "vote";
  const vote = isVote ? "vote" : "PreVote";
  const action = `refuse{s|} node ${senderId} a ${vote}`;
  const effect = isVote ? "notable" : "prevented";
  switch (refusalOf(request)) {
    case "longer-log": {
      const stale = describeStaleLog(request);
      const flaw = stale?.flaw ?? `node ${senderId}'s log is less up-to-date than {its|their} own`;
      return ruleVerdict(stale ? "prevented" : "notable", stale?.rules ?? "up-to-date", {
        ...compareLogs(request),
        action,
        reason: `, because ${flaw}`,
        detail: stale?.detail ?? "",
        code: isVote ? "refuse-stale-log" : "refuse-pre-vote-for-stale-log",
        mark: mark("refused: has a newer log", "no"),
      });
    }
    case "has-voted":
      return explainTakenVote(request, action, `refuse{s|} the other candidates a ${vote}`);
    case "hears-leader": {
      const reason = formatLiveLeader(receiver.leaderId);
      return ruleVerdict(effect, isVote ? "yield-to-leader" : "pre-vote", {
        action,
        reason,
        summary: { action: `refuse{s|} the candidates a ${vote}`, reason },
        code: message.term > receiver.term ? "refuse-in-lease" : "refuse-for-leader",
        mark: mark("refused: still has a leader", "no"),
        comparisons: [],
      });
    }
    default: {
      // A changed voter's refusal is shown with the values that it should have compared.
      const evidence = receiver.bug !== undefined && {
        ...compareCandidate(request),
        reason: "",
        rule: request.refusal === "has-voted" ? ("one-vote" as const) : ("up-to-date" as const),
        code: undefined,
      };
      const refusal = { ...evidence, action, mark: mark("refused", "no") };
      return ruleVerdict(effect, isVote ? "one-vote" : "pre-vote", refusal);
    }
  }
}

function explainTakenVote(request: ReceivedRequest, action: string, toAll: string): RuleVerdict {
  const { nodeId, term, votedFor } = request.receiver;
  const isVote = request.message.kind === "vote";
  const choice = votedFor === nodeId ? "itself" : `node ${votedFor}`;
  const reason = `, because {it has|they have} already voted in term ${term}`;
  const common = {
    action,
    code: isVote ? "refuse-taken-vote" : "refuse-pre-vote-after-vote",
    mark: mark(`refused: voted for ${choice}`, "no"),
  } as const;
  if (request.message.term > term) {
    const unsaved = { ...common, reason: `${reason}, and that vote is not on disk yet` };
    return ruleVerdict("prevented", "pre-vote", unsaved);
  }
  const comparisons = [compareVote(request)];
  const refusal = { ...common, reason, summary: { action: toAll, reason }, comparisons };
  if (!isVote) return ruleVerdict("prevented", "pre-vote", { ...refusal, rule: "one-vote" });
  if (describeRival(request)?.hasRestarted) {
    const detail = `: it restarted with votedFor = ${votedFor} on its disk`;
    return ruleVerdict("prevented", ["persist-vote", "one-vote"], { ...refusal, detail });
  }
  const effect = votedFor === nodeId ? "notable" : "prevented";
  return ruleVerdict(effect, "one-vote", { ...refusal, detail: `, for ${choice}` });
}

export function formatLiveLeader(leaderId: number | null): string {
  return leaderId === null
    ? ", because {it has|they have} recently heard from a leader"
    : `, because {it still regards|they still regard} node ${leaderId} as the leader`;
}
