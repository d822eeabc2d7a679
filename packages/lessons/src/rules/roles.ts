/** Explains why a node campaigns, wins, gives up or follows. */
import { pluralize } from "@raftarium/bytes";
import { formatNodes } from "@raftarium/narration";
import {
  EDITED,
  formatList,
  hasProcess,
  isCampaigning,
  votersText,
  isMajority,
  isQuorum,
  DEFAULT_TICK_MS,
  isAttached,
  tickUsOf,
  type BodyOf,
  type ClusterNode,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { formatQuorum, ruleVerdict, type Decision, type RuleVerdict } from "./decision.ts";
import { check, majorityOf, mark, operand, receivedFrom, type Situation } from "./evidence.ts";
import { compareRequest } from "./replies.ts";

type RoleChange = BodyOf<"role-changed">;

export function explainRole(situation: Situation, change: RoleChange): RuleVerdict | null {
  const { before } = situation;
  if (isCampaigning(change)) {
    const rule = change.role === "pre-candidate" ? "pre-vote" : "start-election";
    return ruleVerdict("notable", rule, describeCampaign(situation, change));
  }
  if (change.role === "leader")
    return before.role === "leader" ? null : explainVictory(situation, change);
  const resignation = isActive(before) ? explainResignation(situation, change) : null;
  return resignation ?? explainFollowing(situation, change);
}

/** Returns true if a node leads or campaigns. */
export function isActive(node: ClusterNode): boolean {
  return node.role === "leader" || isCampaigning(node);
}

/** Counts the votes or PreVotes that a node had before its role changed. */
function votesOf(situation: Situation, kind: "vote" | "pre-vote") {
  const { votesGranted, term } = situation.before;
  return {
    ...majorityOf(situation, kind === "vote" ? `votes in term ${term}` : "PreVotes", votesGranted),
    messages: receivedFrom(situation, votesGranted, (each) => each.kind === kind && each.success),
  };
}

function describeCampaign(situation: Situation, { role, term, why }: RoleChange): Decision {
  const { leaderId } = situation.before;
  const isPreVote = role === "pre-candidate";
  const begins = isPreVote ? "ask{s|} for PreVotes" : `start{s|} term ${term}`;
  const plan = isPreVote
    ? `{asks|ask} whether {it|they} could win term ${term + 1}`
    : "{votes for itself|vote for themselves}";
  const common = {
    mark: mark("campaigns"),
    code: isPreVote ? "start-pre-vote" : "start-term",
    isShareable: true,
  } as const;
  const timeout = isPreVote ? "time-out-with-pre-vote" : "time-out";
  switch (why?.kind) {
    case "would-win": {
      const reason = ` and ${plan}, because a majority would vote for {it|each}`;
      return {
        ...common,
        ...votesOf(situation, "pre-vote"),
        action: begins,
        reason,
        code: "win-pre-vote",
        note: "With PreVote, a node starts the election only after this majority, and not as soon as its timer expires.",
      };
    }
    case "heard-no-leader": {
      const silence = leaderId === null ? "a leader" : `{its|their} leader, node ${leaderId}`;
      return {
        ...common,
        action: `time{s|} out and ${begins}`,
        reason: `: {it has|they have} not heard from ${silence}, so {it|they} ${plan}`,
        code: timeout,
        note: formatTimeouts(situation, why.ticks),
      };
    }
    case "undecided":
      return {
        ...common,
        action: `time{s|} out again and ${begins}`,
        reason:
          ": {its|their} last attempt reached no majority before {its election timer|their election timers} ran out",
        code: timeout,
      };
    case "leader-handed-over":
      return {
        ...common,
        action: begins,
        reason: ", because the leader has told it to take over",
        rule: "transfer",
        messages: situation.inbox.slice(-1).filter(({ message }) => message.kind === "transfer"),
      };
    case "votes-alone":
      return { ...common, action: begins, reason: ", because its own vote is a majority" };
    case "told-to-campaign":
      return {
        ...common,
        action: `{is|are} made to time out, and ${begins}`,
        reason:
          ", because a user or a program has fired {its election timer|their election timers}",
      };
    default:
      return { ...common, action: begins };
  }
}

/** Lists the expired timeout beside those of the followers that are still waiting. */
function formatTimeouts({ before, view }: Situation, ticks: number): string | undefined {
  // A frozen node does not report the length of its tick.
  if (isAttached(before) && tickUsOf(view, before) === 0) return undefined;
  const tickMsOf = (node: ClusterNode): number =>
    (tickUsOf(view, node) * view.speed) / 1000 || DEFAULT_TICK_MS / node.clockRate;
  const lengthOf = (node: ClusterNode, count: number): number => Math.round(count * tickMsOf(node));
  const others = view.nodes.flatMap((node) =>
    node.role === "follower" && node.health === "running" && node.timer !== null
      ? `${lengthOf(node, node.timer.timeoutTicks)} at node ${node.nodeId}`
      : [],
  );
  if (others.length === 0) return undefined;
  return `The election timeout was ${lengthOf(before, ticks)} ms of cluster time at node ${before.nodeId}, against ${formatList(others)}.`;
}

function explainVictory(situation: Situation, { term, why }: RoleChange): RuleVerdict {
  const { nodeId, configuration, votesGranted, lostCount, bug } = situation.before;
  const action = `wins the election for term ${term}`;
  // Other implementations and older recordings do not report the votes.
  const victory: Decision =
    votesGranted.length === 0
      ? { action, mark: mark("won") }
      : { action, ...votesOf(situation, "vote"), code: "win" };
  const votes = why?.kind === "won" ? why.votes : undefined;
  const hasQuorum = votes !== undefined && isQuorum(votes, configuration);
  // The lost observations may include a vote or a change of the voters.
  if (votes !== undefined && !hasQuorum && lostCount === 0) {
    const lacksOld = isMajority(votes, configuration.voters);
    const voters = lacksOld ? configuration.votersOutgoing : configuration.voters;
    const count = voters.filter((voter) => votes.includes(voter)).length;
    const reason = `, although it needs ${formatQuorum(voters)} ${lacksOld ? "old voters' " : ""}votes and has only ${count}`;
    return ruleVerdict("violated", "win-election", { ...victory, reason });
  }
  if (votesGranted.length === 0) return ruleVerdict("notable", "win-election", victory);
  const stale = situation.view.nodes.find(
    (node) => hasProcess(node) && node.role === "leader" && node.term < term,
  );
  const unaware = stale
    ? `; node ${stale.nodeId} has not seen that term, and acts as a leader too`
    : "";
  // Changed code may wait for more votes than it needs.
  const majority =
    bug === undefined
      ? " as soon as the votes of a majority have arrived"
      : " with the votes of a majority";
  return ruleVerdict("notable", "win-election", {
    ...victory,
    reason: (isQuorum(votesGranted, configuration) ? majority : "") + unaware,
    detail: hasQuorum
      ? `. Node ${nodeId} has the votes of ${votersText(votes, nodeId)}, and needs ${formatQuorum(configuration.voters)}`
      : "",
  });
}

/** Returns the verdict if a node stops leading or campaigning of its own accord. */
function explainResignation(situation: Situation, { why }: RoleChange): RuleVerdict | null {
  const { role, votesRejected, configuration, bug } = situation.before;
  const stepDown = { action: "steps down", mark: mark("resigned") };
  const giveUp = { action: "give{s|} up", mark: mark("gave up", "no"), isShareable: true };
  if (why?.kind === "heard-no-majority") {
    const reason = `, because it has not heard from a majority for an election timeout of ${why.ticks} ticks`;
    return ruleVerdict("notable", "check-quorum", { ...stepDown, reason, code: "check-quorum" });
  }
  if (why?.kind === "withdrew")
    return ruleVerdict("notable", "pre-vote", describeWithdrawal(situation, why.rivalId));
  if (why?.kind === "refused") {
    const voters = [...configuration.voters, ...configuration.votersOutgoing];
    const left = voters.filter((voter) => !votesRejected.includes(voter));
    const kind = role === "candidate" ? "vote" : "pre-vote";
    return ruleVerdict("notable", "win-election", {
      ...giveUp,
      ...majorityOf(situation, "votes that are still possible", left),
      mark: mark(`refused by ${formatNodes(votesRejected.toSorted((a, b) => a - b))}`, "no"),
      reason: `, because ${pluralize(votesRejected.length, "refusal has", "refusals have")} arrived, and the other voters are too few for a majority`,
      note: "In the paper, a candidate waits for its timeout instead.",
      code: "give-up",
      messages: receivedFrom(situation, votesRejected, (each) => each.kind === kind && each.reply),
    });
  }
  if (why !== undefined || bug !== EDITED) return null;
  return role === "leader"
    ? ruleVerdict("notable", "check-quorum", stepDown)
    : ruleVerdict("notable", "win-election", giveUp);
}

/** Returns the verdict if a message shows a node a higher term, or the leader of its own term. */
function explainFollowing(
  { before, inbox }: Situation,
  { why, term, leaderId }: RoleChange,
): RuleVerdict | null {
  const senderId = why?.kind === "heard-term" ? why.from : leaderId;
  const isHigher = term > before.term;
  if (senderId === null || (!isHigher && leaderId === before.leaderId)) return null;
  const left = operand("message's term", term, senderId);
  const right = operand("currentTerm", before.term, before.nodeId);
  const leaderless = isActive(before)
    ? "become{s a follower| followers}"
    : "updates its currentTerm";
  const action = leaderId === null ? leaderless : `follow{s|} node ${leaderId}`;
  const adoption = leaderId === null ? "adopt-term" : "follow-later-leader";
  return ruleVerdict("notable", isHigher ? "higher-term" : "yield-to-leader", {
    action: before.role === "leader" ? `step{s|} down and ${action}` : action,
    code: isHigher ? adoption : "follow-leader",
    reason: isHigher
      ? `, because a message from node ${senderId} has the higher term ${term}`
      : `, because that node leads term ${term}`,
    mark: mark(isHigher ? `adopted term ${term}` : `follows node ${senderId}`),
    comparisons: [{ left, right, result: isHigher ? "a newer term" : "the same term" }],
    messages: inbox
      .slice(-1)
      .filter(({ source, message }) => source === senderId && message.term === term),
    series: "demoted",
    isShareable: true,
  });
}

/** Describes how a pre-candidate loses the tie-break against a rival whose request has just arrived. */
function describeWithdrawal({ before, inbox }: Situation, rivalId: NodeId): Decision {
  const { nodeId } = before;
  const reason = ", so that they do not split the vote";
  const common: Decision = {
    action: `withdraw{s|} in favor of node ${rivalId}`,
    reason,
    note: "This tie-break is not in the paper. A node withdraws at most once per term, because its rival may be unable to win.",
    code: "withdraw",
    mark: mark(`withdrew for node ${rivalId}`),
    isShareable: true,
  };
  const request = inbox.at(-1);
  if (request?.source !== rivalId || request.message.kind !== "pre-vote") return common;
  const logs = compareRequest({ senderId: rivalId, message: request.message, receiver: before });
  const { comparisons = [] } = logs;
  if (comparisons.length === 0) return common;
  const isTie = comparisons.every(({ left, right }) => left.value === right.value);
  const ids = check(
    operand("rival's id", rivalId, rivalId),
    operand("own id", nodeId, nodeId),
    rivalId < nodeId,
    ["lower id", "higher id"],
  );
  const evidence = isTie ? [...comparisons, ids] : comparisons;
  const advantage = isTie ? "an equal log and a lower id" : "a more up-to-date log";
  // An edited node may withdraw for a rival that has neither.
  const isJustified = evidence.every(({ tone }) => tone !== "no");
  return {
    ...common,
    ...logs,
    reason: isJustified ? `${reason}: that node asks for PreVotes too, and has ${advantage}` : "",
    comparisons: evidence,
    messages: [request],
    ifBusy: { reason, comparisons: [], messages: [], entries: [] },
  };
}
