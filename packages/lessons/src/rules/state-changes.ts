/** Explains the observations for which the node's previous state is enough to identify the rule. */
import { formatNodes } from "@raftarium/narration";
import {
  EDITED,
  formatList,
  votersText,
  isLeaseRead,
  isMajority,
  isQuorum,
  majorityOf,
  termAt,
  type BodyOf,
  type ClusterNode,
  type MessageSummary,
  type ObservationBody,
} from "@raftarium/observer";
import { formatEntries, ruleVerdict, type RuleVerdict } from "./decision.ts";

/** @param before the node's state before the observation. */
export function explainChange(body: ObservationBody, before: ClusterNode): RuleVerdict | null {
  const node = `Node ${before.nodeId}`;
  const isLeader = before.role === "leader";
  // That a leader will wait for a majority is a prediction, which an edit can make false.
  const willWait = isLeader && before.bug !== EDITED;
  switch (body.kind) {
    case "role-changed":
      return explainRole(body, before);
    case "votes-changed":
      return explainTally(body, before);
    case "commit-advanced":
      return explainCommit(body, before);
    case "log-appended": {
      const [first, last] = [body.entries[0], body.entries.at(-1)];
      if (!isLeader || first === undefined || last === undefined) return null;
      const what =
        first.kind === "no-op"
          ? "a no-op"
          : first.kind === "command"
            ? "a command"
            : "a configuration";
      const text = `${node} appends ${first === last ? `${what} as ` : ""}${formatEntries(first.index, last.index)}, in term ${last.term}.`;
      // The no-op follows from the election, which is the notable decision of that moment.
      return ruleVerdict(first.kind === "no-op" ? "routine" : "notable", "leader-append", text);
    }
    case "durable-advanced": {
      const { durableIndex: index } = body;
      const isNew = index > Math.max(before.durableIndex, before.commitIndex);
      if (!willWait || !isNew || isMajority(holdersAt(before, index), before.configuration.voters))
        return null;
      const text = `${node} has entry ${index} on its own disk, but does not commit it before ${quorumOf(before)} nodes have it.`;
      return ruleVerdict("prevented", "commit-majority", text);
    }
    case "progress-changed": {
      const { peerId, matchIndex: index } = body.progress;
      const term = termAt(before, index);
      const holders = [...new Set([...holdersAt(before, index), peerId])].toSorted((a, b) => a - b);
      const isOld = index > before.commitIndex && term !== null && term < before.term;
      if (!isOld || !isMajority(holders, before.configuration.voters)) return null;
      const text = `${node} does not commit entry ${index}, although ${formatNodes(holders)} have it: the entry has term ${term}, and the leader has term ${before.term}.`;
      return ruleVerdict("prevented", "commit-current-term", text);
    }
    case "applied":
      return body.appliedIndex <= before.appliedIndex
        ? null
        : ruleVerdict(
            "routine",
            "apply",
            `${node} applies ${formatEntries(before.appliedIndex + 1, body.appliedIndex)}.`,
          );
    case "request-started":
      return willWait && !body.write && body.serializable !== true
        ? explainWaitingRead(before)
        : null;
    case "read-confirmed":
      return explainRead(body, before);
    case "configuration-changed":
      return isLeader && !body.committed ? explainConfiguration(body, before) : null;
    default:
      return null;
  }
}

function quorumOf({ configuration: { voters } }: ClusterNode): string {
  return `${majorityOf(voters)} of ${voters.length}`;
}

/** Returns the nodes that have an entry, as far as the leader knows. */
function holdersAt({ nodeId, progress }: ClusterNode, index: number): readonly number[] {
  return [
    nodeId,
    ...progress.flatMap(({ peerId, matchIndex }) => (matchIndex >= index ? [peerId] : [])),
  ];
}

function explainRole(
  { why, role, term }: BodyOf<"role-changed">,
  before: ClusterNode,
): RuleVerdict | null {
  const node = `Node ${before.nodeId}`;
  if (role === "pre-candidate") {
    return ruleVerdict(
      "notable",
      "pre-vote",
      `${node} has timed out, and asks whether it could win term ${term + 1}.`,
    );
  }
  if (role === "candidate" && term > before.term) {
    const start = `moves to term ${term} and votes for itself`;
    if (why === undefined && before.bug === EDITED)
      return ruleVerdict("notable", "start-election", `${node} ${start}.`);
    const cause =
      why?.kind === "would-win"
        ? "has won its PreVote"
        : why?.kind === "leader-handed-over"
          ? "was asked to take over"
          : "has timed out";
    return ruleVerdict("notable", "start-election", `${node} ${cause}: it ${start}.`);
  }
  switch (why?.kind) {
    case "won":
      return explainVictory(term, why.votes, before);
    case "refused":
      return ruleVerdict(
        "notable",
        "win-election",
        `${node} gives up: too many nodes have rejected it for a majority.`,
      );
    case "withdrew":
      return ruleVerdict(
        "notable",
        "pre-vote",
        `${node} withdraws in favor of node ${why.rivalId}, so that they do not split the vote.`,
      );
    case "heard-no-majority":
      return ruleVerdict(
        "notable",
        "check-quorum",
        `${node} steps down: it has not heard from ${quorumOf(before)} nodes for an election timeout.`,
      );
    case "heard-leader":
    case "heard-term": {
      const from = why.kind === "heard-term" ? why.from : why.leaderId;
      if (term === before.term) {
        return ruleVerdict(
          "notable",
          "yield-to-leader",
          `${node} follows node ${from}, the leader of term ${term}.`,
        );
      }
      const change =
        before.role === "follower" || before.role === "learner"
          ? "adopts it"
          : "becomes a follower";
      return ruleVerdict(
        "notable",
        "higher-term",
        `${node} is in term ${before.term}, sees term ${term} from node ${from}, and ${change}.`,
      );
    }
    default:
      return null;
  }
}

function explainVictory(term: number, votes: readonly number[], winner: ClusterNode): RuleVerdict {
  const { nodeId, configuration, lostCount } = winner;
  const leads = `Node ${nodeId} leads term ${term}`;
  if (isQuorum(votes, configuration)) {
    const text = `${leads}: it has the votes of ${votersText(votes, nodeId)}, and needs ${quorumOf(winner)}.`;
    return ruleVerdict("notable", "win-election", text);
  }
  // The lost observations may include a vote or a change of the voters.
  if (lostCount > 0) return ruleVerdict("notable", "win-election", `${leads}.`);
  const lacksOld = isMajority(votes, configuration.voters);
  const voters = lacksOld ? configuration.votersOutgoing : configuration.voters;
  const count = voters.filter((voter) => votes.includes(voter)).length;
  const text = `${leads}, although it needs ${majorityOf(voters)} of ${voters.length} ${lacksOld ? "old voters' " : ""}votes and has only ${count}.`;
  return ruleVerdict("violated", "win-election", text);
}

function explainTally(
  { preVote, granted, rejected }: BodyOf<"votes-changed">,
  candidate: ClusterNode,
): RuleVerdict {
  const { voters, votersOutgoing } = candidate.configuration;
  const node = `Node ${candidate.nodeId}`;
  const has = `${node} has the ${preVote ? "pre-" : ""}vote${granted.length === 1 ? "" : "s"} of ${votersText(granted, candidate.nodeId)}`;
  // The consequences of a joint tally are predictions, which an edit can make false.
  if (votersOutgoing.length > 0 && candidate.bug === EDITED)
    return ruleVerdict("routine", "joint-consensus", `${has}.`);
  if (votersOutgoing.length === 0) {
    return ruleVerdict(
      "routine",
      preVote ? "pre-vote" : "win-election",
      `${has}, and needs ${quorumOf(candidate)}.`,
    );
  }
  const [isNew, isOld] = [isMajority(granted, voters), isMajority(granted, votersOutgoing)];
  const [fresh, old] = [
    `new voters (${voters.join(", ")})`,
    `old voters (${votersOutgoing.join(", ")})`,
  ];
  if (isNew !== isOld) {
    const text = `${has}, a majority of the ${isNew ? fresh : old}. It does not lead, because it also needs a majority of the ${isNew ? old : fresh}.`;
    return ruleVerdict("prevented", "joint-consensus", text);
  }
  if (isMajority(rejected, votersOutgoing)) {
    const text = `${node} cannot win: it needs a majority of the ${old} as well as of the ${fresh}, and ${formatNodes(rejected)} have rejected it.`;
    return ruleVerdict("prevented", "joint-consensus", text);
  }
  return ruleVerdict(
    "routine",
    "joint-consensus",
    `${has}, and needs a majority of the ${old} and a majority of the ${fresh}.`,
  );
}

function explainCommit(
  { commitIndex: index, quorum }: BodyOf<"commit-advanced">,
  before: ClusterNode,
): RuleVerdict | null {
  const node = `Node ${before.nodeId}`;
  if (before.role !== "leader") {
    return ruleVerdict(
      "routine",
      "follow-commit",
      `${node} learns from the leader that the log is committed up to index ${index}.`,
    );
  }
  if (quorum === undefined) return null;
  const { acknowledgedBy, voters } = quorum;
  const commits = `${node} commits entry ${index}`;
  const holders = `${formatNodes(acknowledgedBy)} ${acknowledgedBy.length === 1 ? "has" : "have"} it`;
  const term = termAt(before, index) ?? before.term;
  if (!isMajority(acknowledgedBy, voters)) {
    return ruleVerdict(
      "violated",
      "commit-majority",
      `${commits}, although it needs ${quorumOf(before)} nodes and knows of only ${acknowledgedBy.length}.`,
    );
  }
  if (term < before.term) {
    return ruleVerdict(
      "violated",
      "commit-current-term",
      `${commits} of term ${term} by counting replicas, although it leads term ${before.term}.`,
    );
  }
  const text = `${commits}: ${holders}, which is a majority, and it is from the current term ${term}.`;
  return ruleVerdict("notable", ["commit-majority", "commit-current-term"], text);
}

function explainWaitingRead(leader: ClusterNode): RuleVerdict | null {
  if (leader.configuration.voters.length === 1) return null;
  const text = `Node ${leader.nodeId} does not serve the read before ${quorumOf(leader)} nodes have confirmed that it still leads term ${leader.term}.`;
  return ruleVerdict("prevented", "confirm-reads", text);
}

function explainRead(body: BodyOf<"read-confirmed">, leader: ClusterNode): RuleVerdict {
  const { index, acknowledgedBy } = body;
  const serves = `Node ${leader.nodeId} serves a read at index ${index}`;
  const confirmers = [...new Set([leader.nodeId, ...acknowledgedBy])];
  if (isMajority(confirmers, leader.configuration.voters)) {
    return ruleVerdict(
      "notable",
      "confirm-reads",
      `${serves}: its leadership is confirmed by ${votersText(confirmers, leader.nodeId)}.`,
    );
  }
  return isLeaseRead(body, leader)
    ? ruleVerdict("notable", "confirm-reads", `${serves}: it relies on its leader lease.`)
    : ruleVerdict(
        "violated",
        "confirm-reads",
        `${serves} without waiting for a majority to confirm that it still leads.`,
      );
}

function explainConfiguration(
  { configuration }: BodyOf<"configuration-changed">,
  leader: ClusterNode,
): RuleVerdict | null {
  const node = `Node ${leader.nodeId}`;
  const { voters, votersOutgoing } = configuration;
  const { voters: old, votersOutgoing: wasOutgoing } = leader.configuration;
  if (votersOutgoing.length > 0) {
    const text = `${node} enters joint consensus: it needs a majority of ${formatList(votersOutgoing)} and a majority of ${formatList(voters)}.`;
    return ruleVerdict("notable", "joint-consensus", text);
  }
  if (wasOutgoing.length > 0) {
    return ruleVerdict(
      "notable",
      "joint-consensus",
      `${node} leaves joint consensus, which is committed. The voters are ${formatList(voters)}.`,
    );
  }
  const changed = [...voters, ...old].filter(
    (nodeId) => voters.includes(nodeId) !== old.includes(nodeId),
  );
  if (changed.length < 2) return null;
  return ruleVerdict(
    "violated",
    "joint-consensus",
    `${node} replaces the voters ${formatList(old)} with ${formatList(voters)} in one step.`,
  );
}

/** Explains why a node sends a request. */
export function explainRequest(
  senderId: number,
  targetId: number,
  message: MessageSummary,
): RuleVerdict {
  const { term, prevLogIndex: index, prevLogTerm, entryCount } = message;
  const [node, target] = [`Node ${senderId}`, `node ${targetId}`];
  const log = `Its log ends at index ${index}, term ${prevLogTerm}.`;
  switch (message.kind) {
    case "vote":
      return ruleVerdict(
        "routine",
        "start-election",
        `${node} requests the vote of ${target} in term ${term}. ${log}`,
      );
    case "pre-vote":
      return ruleVerdict(
        "routine",
        "pre-vote",
        `${node} asks whether ${target} would vote for it in term ${term}. ${log}`,
      );
    case "append": {
      const text = `${node} sends ${target} ${formatEntries(index + 1, index + entryCount)}, to follow index ${index} of term ${prevLogTerm}.`;
      return ruleVerdict("routine", "replicate", text);
    }
    case "heartbeat":
      return ruleVerdict(
        "routine",
        "heartbeat",
        `${node} tells ${target} that it leads term ${term}, with leaderCommit ${message.leaderCommit}.`,
      );
    case "snapshot":
      return ruleVerdict(
        "routine",
        "snapshot",
        `${node} sends ${target} its snapshot, which replaces the entries up to index ${index}.`,
      );
    case "transfer":
      return ruleVerdict("notable", "transfer", `${node} tells ${target} to start an election.`);
    case "read-index":
      return ruleVerdict(
        "routine",
        "read-index",
        `${node} asks its leader, ${target}, up to which index it must apply before it serves a read.`,
      );
  }
}

/** Explains what a node does with a reply, unless another observation reports that. */
export function explainReceivedReply(
  senderId: number,
  reply: MessageSummary,
  receiver: ClusterNode,
): RuleVerdict | null {
  const node = `Node ${receiver.nodeId}`;
  const { kind, term, success, matchIndex } = reply;
  if (kind !== "pre-vote" && term < receiver.term) {
    const isVote = kind === "vote" && success && receiver.role === "candidate";
    const text = `${node} ignores the ${isVote ? "vote" : "reply"} of node ${senderId}: it is from term ${term}, and the node is now in term ${receiver.term}.`;
    return ruleVerdict(isVote ? "prevented" : "routine", "stale-replies", text);
  }
  const isAppend = kind === "append" || kind === "heartbeat";
  if (!isAppend || receiver.role !== "leader" || term > receiver.term) return null;
  return success
    ? ruleVerdict(
        "routine",
        "replicate",
        `${node} learns that the log of node ${senderId} matches its own up to index ${matchIndex}.`,
      )
    : ruleVerdict(
        "notable",
        "backtrack",
        `${node} learns that the log of node ${senderId} matches its own at most up to index ${matchIndex}.`,
      );
}
