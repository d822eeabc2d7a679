/** The cases of the rules for leaders (sections 5.3 and 5.4.2). */
import type { Core } from "../../src/core.ts";
import type { LogIndex } from "../../src/index.ts";
import { quorumValue } from "../../src/quorum.ts";
import { appendResponse } from "../../src/testing/messages.ts";
import { Driver, optionsFor, recoveredWith, voters, type Prefix } from "../driver.ts";
import { FIGURE_7_FOLLOWERS, FIGURE_7_LEADER, Repair } from "../repair.ts";
import { describeCommit, formatLog, formatState, formatValue, repeated } from "./case.ts";
import type { Case, Terms } from "./case.ts";

function majorityCase(values: readonly number[], expected: number): Case {
  // The ids have gaps, as they do after membership changes.
  const ids = values.map((_, at) => 2 * at + 1);
  return {
    situation: `The voters have the ids ${ids.join(", ")} and the values ${values.join(", ")}.`,
    expected: String(expected),
    run() {
      const configuration = voters(...ids);
      const value = quorumValue(configuration, (id) => values[ids.indexOf(id)]!);
      const isIntact = configuration.voters.join() === ids.join();
      return isIntact ? formatValue(value) : "The function modifies `voters`, which is read-only.";
    },
  };
}

export const MAJORITY_CASES: readonly Case[] = [
  majorityCase([7, 2, 4], 4),
  majorityCase([2, 7, 7], 7),
  majorityCase([0, 1, 0], 0),
  majorityCase([6], 6),
  majorityCase([4, 8, 2, 9, 6], 6),
  majorityCase([2, 2, 9, 8, 7], 7),
  majorityCase([8, 4], 4),
  majorityCase([8, 2, 6, 4], 4),
  majorityCase([1, 0, 1, 0], 0),
  majorityCase([1, 0, 1, 1], 1),
  majorityCase([6, 1, 5, 2, 4, 3], 3),
  majorityCase([9, 100, 10], 10),
  majorityCase([1200, 8, 1100, 95, 1300, 1001, 0], 1001),
  majorityCase([0], 0),
  majorityCase([0, 0, 0], 0),
  majorityCase([5, 5, 5], 5),
  majorityCase([1, 2, 3, 4, 5, 6, 7, 8, 9], 5),
  majorityCase([9, 8, 7, 6, 5, 4, 3, 2, 1], 5),
];

const LEADER_TERM = 4;

interface Commit {
  /** The leader's log, which ends with entries of its own term. */
  readonly log: Terms;
  /** The matchIndex of each other voter. */
  readonly matchIndexes: readonly LogIndex[];
  readonly before?: LogIndex;
  readonly snapshotIndex?: LogIndex;
  readonly after: LogIndex;
  /** True if the entries of the leader's term are not on its own disk yet. */
  readonly isWriting?: boolean;
  /** True if the cluster also has a learner, which stores the whole log. */
  readonly hasLearner?: boolean;
  /** True if the last follower was the only other voter before a change that is in progress. */
  readonly isJoint?: boolean;
}

function runCommit(commit: Commit): string {
  const { log, matchIndexes, before = 0, snapshotIndex = 0, isWriting, hasLearner } = commit;
  const followerIds = matchIndexes.map((_, at) => at + 2);
  const learners = hasLearner ? [followerIds.length + 2] : [];
  const votersOutgoing = commit.isJoint ? [1, followerIds.at(-1)!] : [];
  const inherited = log.filter((term) => term < LEADER_TERM);
  const options = optionsFor(1, {
    initialConfiguration: { ...voters(1, ...followerIds), learners, votersOutgoing },
    recovered: recoveredWith(LEADER_TERM - 1, inherited, { commitIndex: before, snapshotIndex }),
    observing: true,
  });
  const leader = new Driver(options, !isWriting).lead(...followerIds);
  leader.propose(...log.slice(leader.terms.length).map(() => "x"));
  if (before > inherited.length) (leader.raft.inside() as Core).commitTo(before);
  for (const id of learners) leader.acknowledge(id, log.length);
  for (const [at, id] of followerIds.entries()) leader.acknowledge(id, matchIndexes[at]!);
  return describeCommit(leader, before);
}

function commitCase(commit: Commit): Case {
  const { log, matchIndexes, before = 0, after, snapshotIndex, isWriting, hasLearner } = commit;
  const sentences = [
    `The leader of term ${LEADER_TERM} has the log ${formatLog(log)} and commitIndex ${before}.`,
    matchIndexes.length === 0
      ? "It is the only voter."
      : `Its followers' matchIndex values reach ${matchIndexes.join(", ")}.`,
  ];
  if (snapshotIndex) sentences.push(`The leader has a snapshot through index ${snapshotIndex}.`);
  if (log[before - 1] === LEADER_TERM) sentences.push("The voters have changed since that commit.");
  if (commit.isJoint)
    sentences.push(
      "In a joint configuration, the old voters are the leader and the last follower.",
    );
  if (isWriting) sentences.push("The leader's own disk does not have the log yet.");
  if (hasLearner) sentences.push("A non-voting member stores the whole log.");
  return {
    situation: sentences.join(" "),
    expected: `commitIndex is ${after}.`,
    run: () => runCommit(commit),
  };
}

export const COMMIT_CASES: readonly Case[] = [
  { log: [4], matchIndexes: [1, 0], after: 1 },
  { log: [4], matchIndexes: [0, 0], after: 0 },
  { log: [4], matchIndexes: [1, 1], after: 1 },
  { log: [4, 4, 4], matchIndexes: [2, 0], after: 2 },
  { log: [4, 4], matchIndexes: [], after: 2 },
  // These two are Figure 8 (c) and (e).
  { log: [1, 2, 4], matchIndexes: [2, 2, 0, 0], before: 1, after: 1 },
  { log: [1, 2, 4], matchIndexes: [3, 3, 0, 0], before: 1, after: 3 },
  { log: [1, 3, 4], matchIndexes: [2, 1], before: 1, after: 1 },
  { log: [4, 4], matchIndexes: [1], after: 1 },
  { log: [4, 4, 4], matchIndexes: [3, 2, 1], after: 2 },
  { log: [...repeated(1, 150), ...repeated(4, 150)], matchIndexes: [9, 280], after: 280 },
  { log: [4], matchIndexes: [1, 0], isWriting: true, after: 0 },
  { log: [4], matchIndexes: [0], hasLearner: true, after: 0 },
  { log: [4], matchIndexes: [1, 1], isWriting: true, after: 1 },
  { log: [4], matchIndexes: [1, 0], isJoint: true, after: 0 },
  { log: [4, 4, 4], matchIndexes: [1, 0], before: 2, after: 2 },
  { log: [4, 4, 4], matchIndexes: [3, 0], before: 2, after: 3 },
  { log: [1, 1, 2, 4], matchIndexes: [1, 0], before: 2, snapshotIndex: 2, after: 2 },
  { log: [1, 1, 2, 4], matchIndexes: [3, 0], before: 2, snapshotIndex: 2, after: 2 },
  {
    log: [...repeated(1, 300), 4],
    matchIndexes: [1, 301],
    before: 300,
    snapshotIndex: 300,
    after: 301,
  },
].map((commit) => commitCase(commit));

const REPAIRED = "The leader retries until the follower's log equals its own.";

/** Allows enough round trips to go back one entry at a time, and then to send every entry. */
function finishRepair(repair: Repair): string {
  const { lastIndex } = repair.leader.raft.status();
  const { leader, follower } = repair.exchange(2 * lastIndex);
  const { matchIndex, nextIndex } = leader.raft.status().progress[0]!;
  const { log } = follower.raft.inside() as Core;
  if (log.term(lastIndex) === 8 && matchIndex === lastIndex) return REPAIRED;
  return `The follower never stores entry ${lastIndex} of the leader, and nextIndex ends at ${nextIndex}.`;
}

function newLeaderCase(
  leaderLog: Terms,
  followerLog: Terms,
  leaderPrefix: Prefix = {},
  followerPrefix: Prefix = {},
): Case {
  return {
    situation:
      `A new leader has the log ${formatState([...leaderLog, 8], leaderPrefix)}. A follower has the log ` +
      `${formatState(followerLog, followerPrefix)}, and its nextIndex starts at ${leaderLog.length + 1}.`,
    expected: REPAIRED,
    run() {
      const repair = new Repair(leaderLog, followerLog, leaderPrefix, followerPrefix).exchange(1);
      const { matchIndex } = repair.leader.raft.status().progress[0]!;
      if (repair.rejectionCount === 0 || matchIndex === 0) return finishRepair(repair);
      return `The leader sets matchIndex to ${matchIndex}, although a rejection confirms no entry.`;
    },
  };
}

const LOST_APPEND_CASE: Case = {
  situation:
    "A leader and a follower have the log [1, 8]. The leader sends entries 3 to 5 without waiting " +
    "for replies, and only entry 5 arrives. Only progress.becomeProbe stops this pipelining.",
  expected: REPAIRED,
  run() {
    const repair = new Repair([1], [1]).exchange(2);
    repair.leader.propose("lost", "lost");
    repair.leader.sent();
    repair.leader.propose("rejected");
    return finishRepair(repair);
  },
};

const EARLIER_TERM_CASE: Case = {
  situation:
    "A leader and a follower have the log [1, 8]. The follower rejects a delayed request with " +
    "prevLogIndex 9, which the leader sent in an earlier term.",
  expected: REPAIRED,
  run() {
    const repair = new Repair([1], [1]).exchange(2);
    repair.leader.receive(2, appendResponse(8, { success: false, rejectedIndex: 9 }));
    repair.leader.tick(2);
    repair.leader.propose("next");
    return finishRepair(repair);
  },
};

export const REJECTION_CASES: readonly Case[] = [
  newLeaderCase([1, 1], [1]),
  ...Object.values(FIGURE_7_FOLLOWERS).map((log) => newLeaderCase(FIGURE_7_LEADER, log)),
  newLeaderCase(FIGURE_7_LEADER, []),
  newLeaderCase(repeated(3, 150), repeated(2, 200)),
  LOST_APPEND_CASE,
  newLeaderCase([1, 1, 1], [1], { commitIndex: 3 }),
  newLeaderCase([1, 3, 3], [1, 2, 2, 2], { commitIndex: 3 }, { commitIndex: 1 }),
  newLeaderCase([1, 1, 3], [1, 1, 2], { snapshotIndex: 2 }, { snapshotIndex: 2 }),
  newLeaderCase([1, 1, 3], [1], { snapshotIndex: 2 }),
  newLeaderCase([1, 3, 3], [1, 2, 2, 2], { snapshotIndex: 3 }),
  newLeaderCase([1, 2, 2], [1, 3, 3], { commitIndex: 1 }),
  newLeaderCase(repeated(3, 150), [3], { commitIndex: 150 }),
  newLeaderCase(repeated(3, 150), [], { commitIndex: 150, snapshotIndex: 100 }),
  EARLIER_TERM_CASE,
];

type Indexes = readonly [matchIndex: LogIndex, nextIndex: LogIndex];

const formatIndexes = ([matchIndex, nextIndex]: Indexes): string =>
  `The follower's matchIndex is ${formatValue(matchIndex)}, and its nextIndex is ${formatValue(nextIndex)}.`;

function successCase(before: Indexes, index: LogIndex, after: Indexes, prefix: Prefix = {}): Case {
  const log = repeated(1, 300);
  return {
    situation:
      `The leader's log is ${formatState([...log, 2], prefix)}. ${formatIndexes(before)} ` +
      `A response confirms the follower's log through index ${index}.`,
    expected: formatIndexes(after),
    run() {
      const leader = new Driver(optionsFor(1, { recovered: recoveredWith(1, log, prefix) })).lead(
        3,
      );
      const progress = (leader.raft.inside() as Core).peers.get(2)!;
      [progress.matchIndex, progress.nextIndex] = before;
      progress.acknowledged(index);
      if (progress.state !== "probe" || !progress.probeSent)
        return "The function changes the state of flow control, which is the caller's task.";
      return formatIndexes([progress.matchIndex, progress.nextIndex]);
    },
  };
}

export const SUCCESS_CASES: readonly Case[] = [
  successCase([0, 1], 1, [1, 2]),
  successCase([2, 3], 5, [5, 6]),
  successCase([0, 6], 5, [5, 6]),
  successCase([5, 6], 5, [5, 6]),
  successCase([5, 6], 4, [5, 6]),
  successCase([5, 6], 0, [5, 6]),
  successCase([0, 1], 0, [0, 1]),
  successCase([2, 9], 5, [5, 9]),
  successCase([5, 9], 3, [5, 9]),
  successCase([1, 2], 65, [65, 66], { commitIndex: 300 }),
  successCase([1, 2], 280, [280, 281], { snapshotIndex: 280 }),
];
