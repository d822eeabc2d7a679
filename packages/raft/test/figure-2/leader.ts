/** The cases of the rules for leaders (sections 5.3 and 5.4.2). */
import type { LogIndex } from "../../src/index.ts";
import { quorumValue } from "../../src/quorum.ts";
import { Driver, logOf, observations, optionsFor, recovered, voters } from "../driver.ts";
import { FIGURE_7_FOLLOWERS, FIGURE_7_LEADER, Repair } from "../repair.ts";
import { formatLog, repeated, type Case, type Terms } from "./case.ts";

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
      return isIntact ? String(value) : "The function modifies `voters`, which is read-only.";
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
];

const LEADER_TERM = 4;

interface Commit {
  /** The leader's log, which ends with entries of its own term. */
  readonly log: Terms;
  /** The matchIndex of each other voter. */
  readonly matchIndexes: readonly LogIndex[];
  readonly before?: LogIndex;
  readonly after: LogIndex;
  /** True if the entries of the leader's term are not on its own disk yet. */
  readonly isWriting?: boolean;
  /** True if the cluster also has a learner, which stores the whole log. */
  readonly hasLearner?: boolean;
}

function runCommit({ log, matchIndexes, before = 0, isWriting, hasLearner }: Commit): string {
  const followerIds = matchIndexes.map((_, at) => at + 2);
  const learners = hasLearner ? [followerIds.length + 2] : [];
  const inherited = log.filter((term) => term < LEADER_TERM);
  const options = optionsFor(1, {
    initialConfiguration: { ...voters(1, ...followerIds), learners },
    recovered: recovered(LEADER_TERM - 1, logOf(...inherited), { commitIndex: before }),
    observing: true,
  });
  const leader = new Driver(options, !isWriting).lead(...followerIds);
  leader.propose(...log.slice(leader.terms.length).map(() => "x"));
  for (const id of learners) leader.acknowledge(id, log.length);
  for (const [at, id] of followerIds.entries()) leader.acknowledge(id, matchIndexes[at]!);
  const { commitIndex } = leader.raft.status();
  const reported = observations(leader.effects, "commit-advanced").at(-1)?.commitIndex ?? before;
  const flaw = reported === commitIndex ? "" : ", but it was not set with core.commitTo";
  return `commitIndex is ${commitIndex}${flaw}.`;
}

function commitCase(commit: Commit): Case {
  const { log, matchIndexes, before = 0, after, isWriting, hasLearner } = commit;
  const sentences = [
    `The leader of term ${LEADER_TERM} has the log ${formatLog(log)} and commitIndex ${before}.`,
    matchIndexes.length === 0
      ? "It is the only voter."
      : `Its followers' matchIndex values reach ${matchIndexes.join(", ")}.`,
  ];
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
].map((commit) => commitCase(commit));

const REPAIRED = "The leader retries until the follower's log equals its own.";

/** Allows enough round trips to go back one entry at a time, and then to send every entry. */
function finishRepair(repair: Repair): string {
  const { leader, follower } = repair.exchange(2 * repair.leader.terms.length);
  if (follower.terms.join() === leader.terms.join()) return REPAIRED;
  const { nextIndex } = leader.raft.status().progress[0]!;
  return `The follower's log stays ${formatLog(follower.terms)}, and nextIndex ends at ${nextIndex}.`;
}

function newLeaderCase(leaderLog: Terms, followerLog: Terms): Case {
  return {
    situation:
      `A new leader has the log ${formatLog([...leaderLog, 8])}. A follower has the log ` +
      `${formatLog(followerLog)}, and its nextIndex starts at ${leaderLog.length + 1}.`,
    expected: REPAIRED,
    run: () => finishRepair(new Repair(leaderLog, followerLog)),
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

export const REJECTION_CASES: readonly Case[] = [
  newLeaderCase([1, 1], [1]),
  ...Object.values(FIGURE_7_FOLLOWERS).map((log) => newLeaderCase(FIGURE_7_LEADER, log)),
  newLeaderCase(FIGURE_7_LEADER, []),
  newLeaderCase(repeated(3, 150), repeated(2, 200)),
  LOST_APPEND_CASE,
];
