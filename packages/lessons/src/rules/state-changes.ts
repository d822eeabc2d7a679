/** Explains the observations for which the node's previous state is enough to identify the rule. */
import { agree } from "@raftarium/bytes";
import { formatNodes } from "@raftarium/narration";
import {
  EDITED,
  formatList,
  isLeaseRead,
  termAt,
  votersText,
  isMajority,
  isQuorum,
} from "@raftarium/observer";
import type { BodyOf, ClusterNode, ObservationBody } from "@raftarium/observer";
import type { Configuration, LogIndex, NodeId, Term } from "@raftarium/raft";
import { formatEntries, formatQuorum, ruleVerdict } from "./decision.ts";
import type { Decision, RuleVerdict } from "./decision.ts";
import { mark, type Situation } from "./evidence.ts";
import { explainRole } from "./roles.ts";

export function explainChange(body: ObservationBody, situation: Situation): RuleVerdict | null {
  const { before } = situation;
  const isLeader = before.role === "leader";
  // That a leader will wait for a majority is a prediction, which an edit can make false.
  const willWait = isLeader && before.bug !== EDITED;
  switch (body.kind) {
    case "role-changed":
      return explainRole(situation, body);
    case "votes-changed":
      return explainTally(body, before);
    case "commit-advanced":
      return explainCommit(body, before);
    case "log-appended":
      return isLeader ? explainAppend(body, before) : null;
    case "durable-advanced": {
      const { durableIndex: index } = body;
      const isNew = index > Math.max(before.durableIndex, before.commitIndex);
      if (!willWait || !isNew || isMajority(holdersAt(before, index), before.configuration.voters))
        return null;
      const action = `has entry ${index} on its own disk, but does not commit it before ${formatQuorum(before.configuration.voters)} nodes have it`;
      return ruleVerdict("prevented", "commit-majority", action);
    }
    case "progress-changed": {
      const { peerId, matchIndex: index } = body.progress;
      const term = termAt(before, index);
      const holders = [...new Set([...holdersAt(before, index), peerId])].toSorted((a, b) => a - b);
      const isOld = index > before.commitIndex && term !== null && term < before.term;
      if (!isOld || !isMajority(holders, before.configuration.voters)) return null;
      const action = `does not commit entry ${index}, although ${formatNodes(holders)} have it: the entry has term ${term}, and the leader has term ${before.term}`;
      return ruleVerdict("prevented", "commit-current-term", action);
    }
    case "applied": {
      const [first, last] = [before.appliedIndex + 1, body.appliedIndex];
      if (last < first) return null;
      return ruleVerdict("routine", "apply", `applies ${formatEntries(first, last)}`);
    }
    case "request-started":
      return willWait && !body.write && body.serializable !== true
        ? explainWaitingRead(before)
        : null;
    case "read-confirmed":
      return explainRead(body, before);
    case "configuration-changed":
      if (!isLeader || body.committed) return null;
      return (
        explainJointChange(before.configuration, body.configuration) ??
        explainDirectChange(before.configuration, body.configuration)
      );
    default:
      return null;
  }
}

/** Returns the nodes that have an entry, as far as the leader knows. */
function holdersAt({ nodeId, progress }: ClusterNode, index: number): readonly number[] {
  return [
    nodeId,
    ...progress.flatMap(({ peerId, matchIndex }) => (matchIndex >= index ? [peerId] : [])),
  ];
}

function explainTally(
  { preVote, granted, rejected }: BodyOf<"votes-changed">,
  candidate: ClusterNode,
): RuleVerdict {
  const { voters, votersOutgoing } = candidate.configuration;
  const has = `has the ${preVote ? "pre-" : ""}${agree(granted.length, "vote")} of ${votersText(granted, candidate.nodeId)}`;
  // The consequences of a joint tally are predictions, which an edit can make false.
  if (votersOutgoing.length > 0 && candidate.bug === EDITED)
    return ruleVerdict("routine", "joint-consensus", has);
  if (votersOutgoing.length === 0) {
    const rule = preVote ? "pre-vote" : "win-election";
    return ruleVerdict("routine", rule, `${has}, and needs ${formatQuorum(voters)}`);
  }
  const [isNew, isOld] = [isMajority(granted, voters), isMajority(granted, votersOutgoing)];
  const [fresh, old] = [
    `new voters (${voters.join(", ")})`,
    `old voters (${votersOutgoing.join(", ")})`,
  ];
  if (isNew !== isOld) {
    const action = `${has}, a majority of the ${isNew ? fresh : old}. It does not lead, because it also needs a majority of the ${isNew ? old : fresh}`;
    return ruleVerdict("prevented", "joint-consensus", action);
  }
  if (isMajority(rejected, votersOutgoing)) {
    const action = `cannot win: it needs a majority of the ${old} as well as of the ${fresh}, and ${formatNodes(rejected)} have rejected it`;
    return ruleVerdict("prevented", "joint-consensus", action);
  }
  const action = `${has}, and needs a majority of the ${old} and a majority of the ${fresh}`;
  return ruleVerdict("routine", "joint-consensus", action);
}

function explainCommit(
  { commitIndex: index, quorum }: BodyOf<"commit-advanced">,
  before: ClusterNode,
): RuleVerdict | null {
  if (before.role !== "leader")
    return ruleVerdict("routine", "follow-commit", formatLearnedCommit(index));
  if (quorum === undefined) return null;
  const { acknowledgedBy, voters } = quorum;
  const entries = [{ nodeId: before.nodeId, index }];
  const commit = { action: `commits entry ${index}`, code: "commit", entries } as const;
  const term = termAt(before, index) ?? before.term;
  if (!isMajority(acknowledgedBy, voters)) {
    const reason = `, although it needs ${formatQuorum(before.configuration.voters)} nodes and knows of only ${acknowledgedBy.length}`;
    return ruleVerdict("violated", "commit-majority", { ...commit, reason });
  }
  if (term < before.term) {
    const reason = ` of term ${term} by counting replicas, although it leads term ${before.term}`;
    return ruleVerdict("violated", "commit-current-term", { ...commit, reason });
  }
  return ruleVerdict("notable", ["commit-majority", "commit-current-term"], {
    ...commit,
    reason: formatCommitReason(before, quorum.votersOutgoing.length > 0, "it"),
    detail: ` (${formatNodes(acknowledgedBy)}). The entry is from the current term ${term}`,
  });
}

export function formatLearnedCommit(index: LogIndex): string {
  return `learn{s|} that entry ${index} is committed`;
}

/** @param entries the pronoun for the committed entries. */
export function formatCommitReason(leader: ClusterNode, isJoint: boolean, entries: string): string {
  const majority = isJoint ? "majorities of the old and the new voters have" : "a majority has";
  // Changed code may wait for more than a majority.
  return `, ${leader.bug === undefined ? "as soon as it" : "and"} knows that ${majority} stored ${entries}`;
}

function explainWaitingRead(leader: ClusterNode): RuleVerdict | null {
  if (leader.configuration.voters.length === 1) return null;
  const action = `does not serve the read before ${formatQuorum(leader.configuration.voters)} nodes have confirmed that it still leads term ${leader.term}`;
  return ruleVerdict("prevented", "confirm-reads", action);
}

export function explainRead(body: BodyOf<"read-confirmed">, leader: ClusterNode): RuleVerdict {
  const { nodeId, configuration } = leader;
  const { index, acknowledgedBy } = body;
  const read = { action: `allows the read at index ${index}`, entries: [{ nodeId, index }] };
  const confirmers = [...new Set([nodeId, ...acknowledgedBy])];
  // Changed code may choose another index.
  const origin = (text: string): string => (leader.bug === undefined ? text : "");
  if (!isQuorum(confirmers, configuration) && isLeaseRead(body, leader)) {
    const reason = `${origin(", its commitIndex")}, because it relies on its leader lease instead of asking a majority`;
    const lease = { ...read, reason, mark: mark("holds a lease", "yes") };
    return ruleVerdict("notable", "confirm-reads", lease);
  }
  if (isMajority(confirmers, configuration.voters)) {
    return ruleVerdict("notable", "confirm-reads", {
      ...read,
      reason: `${origin(", its commitIndex when the check began")}, because a majority has confirmed that it still leads`,
      detail: ` (${votersText(confirmers, nodeId)})`,
      code: "confirm-by-round",
    });
  }
  const reason = " without waiting for a majority to confirm that it still leads";
  return ruleVerdict("violated", "confirm-reads", { ...read, reason, code: "confirm-by-round" });
}

function explainAppend(
  { entries }: BodyOf<"log-appended">,
  leader: ClusterNode,
): RuleVerdict | null {
  const [first, last] = [entries[0], entries.at(-1)];
  if (first === undefined || last === undefined) return null;
  const append = describeAppend(leader.nodeId, `a ${first.kind}`, last);
  const action =
    first === last ? append.action : `appends ${formatEntries(first.index, last.index)}`;
  // The no-op follows from the election, which is the notable decision of that moment.
  const effect = first.kind === "no-op" ? "routine" : "notable";
  // A busy node may report the entries that it stored as a follower only after its election.
  const isOwn = first.term === leader.term;
  return ruleVerdict(effect, "leader-append", isOwn ? { ...append, action } : action);
}

/** @param name what the entry is, such as "a no-op" or "the write". */
export function describeAppend(
  nodeId: NodeId,
  name: string,
  { index, term }: { readonly index: LogIndex; readonly term: Term },
): Decision {
  return {
    action: `appends ${name} as entry ${index}`,
    reason: `, because it is the leader of term ${term}`,
    rule: "leader-append",
    code: name === "a no-op" ? "append-no-op" : "append",
    mark: mark(`appended entry ${index}`),
    entries: [{ nodeId, index }],
  };
}

/** Returns the verdict if a leader enters or leaves joint consensus. */
export function explainJointChange(old: Configuration, next: Configuration): RuleVerdict | null {
  if (next.votersOutgoing.length > 0) {
    return ruleVerdict("notable", "joint-consensus", {
      action: "enters joint consensus",
      reason: `, so it needs a majority of the old voters (${next.votersOutgoing.join(", ")}) and a majority of the new voters (${next.voters.join(", ")})`,
      code: "change-members",
    });
  }
  if (old.votersOutgoing.length === 0) return null;
  return ruleVerdict("notable", "joint-consensus", {
    action: "leaves joint consensus",
    reason: ", because the joint configuration is committed",
    detail: `. The voters are ${formatList(next.voters)}`,
    code: "leave-joint-consensus",
  });
}

function explainDirectChange(
  { voters: old }: Configuration,
  { voters }: Configuration,
): RuleVerdict | null {
  const changed = [...voters, ...old].filter((id) => voters.includes(id) !== old.includes(id));
  if (changed.length < 2) return null;
  const action = `replaces the voters ${formatList(old)} with ${formatList(voters)} in one step`;
  return ruleVerdict("violated", "joint-consensus", { action, code: "change-members" });
}
