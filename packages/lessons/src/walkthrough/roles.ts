/** Describes how a node campaigns, wins, steps down or fails, which can matter to any line. */
import { formatNodes } from "@raftarium/narration";
import {
  EDITED,
  formatList,
  hasProcess,
  isCampaigning,
  isQuorum,
  type BodyOf,
} from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import type { Decision } from "../rules/decision.ts";
import { check, majorityOf, mark, operand, receivedFrom } from "../rules/evidence.ts";
import { decided, type Moment, type Selector } from "./decision.ts";
import { compareRequest } from "./replies.ts";

type RoleChange = BodyOf<"role-changed">;

/** Counts the votes or PreVotes that a node had before this moment. */
function votesOf(moment: Moment, kind: "vote" | "pre-vote") {
  const { votesGranted, term } = moment.before;
  return {
    ...majorityOf(moment, kind === "vote" ? `votes in term ${term}` : "PreVotes", votesGranted),
    messages: receivedFrom(moment, votesGranted, (each) => each.kind === kind && each.success),
  };
}

export function campaignDecision(moment: Moment, { role, term, why }: RoleChange): Decision {
  const { leaderId } = moment.before;
  const isPreVote = role === "pre-candidate";
  const begins = isPreVote ? "ask{s|} for PreVotes" : `start{s|} term ${term}`;
  const plan = isPreVote
    ? `{asks|ask} whether {it|they} could win term ${term + 1}`
    : "{votes for itself|vote for themselves}";
  const common = {
    rule: isPreVote ? "pre-vote" : "start-election",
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
        ...votesOf(moment, "pre-vote"),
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
        note: formatTimeouts(moment, why.ticks),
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
        messages: moment.inbox.slice(-1).filter(({ message }) => message.kind === "transfer"),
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
function formatTimeouts({ nodeId, before, view }: Moment, ticks: number): string | undefined {
  // A tick has no duration while the cluster is frozen.
  const tickMs = ((before.timer?.tickUs ?? 0) * view.speed) / 1000;
  const lengthOf = (count: number): number => Math.round(count * (tickMs || 1));
  const others = view.nodes.flatMap(({ nodeId: id, role, timer }) =>
    role === "follower" && timer !== null ? `${lengthOf(timer.timeoutTicks)} at node ${id}` : [],
  );
  if (others.length === 0) return undefined;
  return `The election timeout was ${lengthOf(ticks)} ${tickMs > 0 ? "ms of cluster time" : "ticks"} at node ${nodeId}, against ${formatList(others)}.`;
}

function kindOfCampaign({ before }: Moment): "vote" | "pre-vote" {
  return before.role === "candidate" ? "vote" : "pre-vote";
}

/** Returns the decision if a node wins an election, or stops leading or campaigning. */
export function roleDecision(moment: Moment): Decision | null {
  const { body, before } = moment;
  if (body.kind !== "role-changed" || isCampaigning(body) || body.role === before.role) return null;
  const wasActive = before.role === "leader" || isCampaigning(before);
  if (body.role !== "leader") return wasActive ? demotion(moment, body) : null;
  const victory = {
    action: `wins the election for term ${body.term}`,
    rule: "win-election",
  } as const;
  // Other implementations and older recordings do not report the votes.
  if (before.votesGranted.length === 0) return { ...victory, mark: mark("won") };
  const stale = moment.view.nodes.find(
    (node) => hasProcess(node) && node.role === "leader" && node.term < body.term,
  );
  const unaware = stale
    ? `; node ${stale.nodeId} has not seen that term, and acts as a leader too`
    : "";
  // An edited node may wait for more votes than it needs.
  const majority =
    before.bug === EDITED
      ? " with the votes of a majority"
      : " as soon as the votes of a majority have arrived";
  const reason = (isQuorum(before.votesGranted, before.configuration) ? majority : "") + unaware;
  return { ...victory, ...votesOf(moment, "vote"), reason, code: "win" };
}

export function demotion(moment: Moment, { why, term, leaderId }: RoleChange): Decision | null {
  const { nodeId, before } = moment;
  if (why?.kind === "heard-no-majority") {
    return {
      action: "steps down",
      reason: `, because it has not heard from a majority for an election timeout of ${why.ticks} ticks`,
      rule: "check-quorum",
      code: "check-quorum",
      mark: mark("resigned"),
    };
  }
  if (why?.kind === "withdrew") return describeWithdrawal(moment, why.rivalId);
  if (why?.kind === "refused") {
    const { votesRejected, configuration } = before;
    const voters = [...configuration.voters, ...configuration.votersOutgoing];
    const left = voters.filter((voter) => !votesRejected.includes(voter));
    const kind = kindOfCampaign(moment);
    return {
      ...majorityOf(moment, "votes that are still possible", left),
      mark: mark(`refused by ${formatNodes(votesRejected.toSorted((a, b) => a - b))}`, "no"),
      action: "give{s|} up",
      reason: `, because ${votesRejected.length === 1 ? "1 refusal has" : `${votesRejected.length} refusals have`} arrived, and the other voters are too few for a majority`,
      note: "In the paper, a candidate waits for its timeout instead.",
      code: "give-up",
      isShareable: true,
      rule: "win-election",
      messages: receivedFrom(moment, votesRejected, (each) => each.kind === kind && each.reply),
    };
  }
  if (why === undefined && before.bug === EDITED) {
    return before.role === "leader"
      ? { action: "steps down", rule: "check-quorum", mark: mark("resigned") }
      : {
          action: "give{s|} up",
          rule: "win-election",
          mark: mark("gave up", "no"),
          isShareable: true,
        };
  }
  const senderId = why?.kind === "heard-term" ? why.from : leaderId;
  if (senderId === null) return null;
  const isHigher = term > before.term;
  const left = operand("message's term", term, senderId);
  const right = operand("currentTerm", before.term, nodeId);
  const action =
    leaderId === null ? "become{s a follower| followers}" : `follow{s|} node ${leaderId}`;
  const adoption = leaderId === null ? "adopt-term" : "follow-later-leader";
  return {
    action: before.role === "leader" ? `step{s|} down and ${action}` : action,
    code: isHigher ? adoption : "follow-leader",
    reason: isHigher
      ? `, because a message from node ${senderId} has the higher term ${term}`
      : `, because that node leads term ${term}`,
    rule: isHigher ? "higher-term" : "yield-to-leader",
    mark: mark(isHigher ? `adopted term ${term}` : `follows node ${senderId}`),
    comparisons: [{ left, right, result: isHigher ? "a newer term" : "the same term" }],
    messages: moment.inbox
      .slice(-1)
      .filter(({ source, message }) => source === senderId && message.term === term),
    series: "demoted",
    isShareable: true,
  };
}

/** Describes how a pre-candidate loses the tie-break against a rival whose request has just arrived. */
function describeWithdrawal({ nodeId, before, inbox }: Moment, rivalId: NodeId): Decision {
  const reason = ", so that they do not split the vote";
  const common: Decision = {
    action: `withdraw{s|} in favor of node ${rivalId}`,
    reason,
    note: "This tie-break is not in the paper. A node withdraws at most once per term, because its rival may be unable to win.",
    rule: "pre-vote",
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

/** Selects the one decision with which a leader steps down at a given time. */
export function stepDownSelector(leaderId: NodeId, atUs: number): Selector {
  return {
    take(moment) {
      const isOurs = moment.nodeId === leaderId && moment.timeUs === atUs;
      return decided(
        moment,
        isOurs && moment.before.role === "leader" ? roleDecision(moment) : null,
      );
    },
  };
}

/** Returns the fault if a node crashes, stops or is paused at this moment. */
export function failureOf({ body, before }: Moment): Decision | null {
  if (body.kind !== "health-changed" || !hasProcess(before) || before.health === body.health)
    return null;
  if (body.health === "paused")
    return { action: "{is|are} paused", mark: mark("paused", "no"), isShareable: true };
  const action = body.health === "crashed" ? "crash{es|}" : "stop{s|}";
  return hasProcess(body) ? null : { action, mark: mark("down", "no"), isShareable: true };
}

/** Returns the change if a node becomes the leader at this moment, or ceases to act as one. */
export function leadershipChange(moment: Moment): Decision | null {
  const { before, body } = moment;
  const leads =
    before.role === "leader" || (body.kind === "role-changed" && body.role === "leader");
  const change = leads ? roleDecision(moment) : null;
  // A busy node reports its entries late, so their order relative to this change may be unknown.
  return change ? { ...change, isInferred: true } : leads ? failureOf(moment) : null;
}

/** Describes a message that did not reach its receiver. */
export function lossOf(
  { before }: Moment,
  { id: { source }, target, message, reason }: BodyOf<"message-dropped">,
  content: string,
): Decision {
  const fault =
    reason === "cut" ? "the {link is|links are} cut" : "the {message is|messages are} lost";
  const cause = `, because ${hasProcess(before) ? fault : "{it is|they are} down"}`;
  const action = `{does|do} not receive the ${message.reply ? "voters' replies" : "candidates' requests"}`;
  return {
    action: `{does|do} not receive ${content}`,
    reason: ` from node ${source}${cause}`,
    ...(message.kind.endsWith("vote") && { summary: { action, reason: cause } }),
    mark: mark("unreached", "no"),
    messages: [{ source, target, message, isLost: true }],
    series: `lost ${source}`,
    isShareable: true,
  };
}
