/** Tests what observers learn about a definition's batches and timers. */
import { withKnobs } from "@raftarium/knobs";
import {
  EntryContext,
  LATEST_CLUSTER_VERSION,
  runSteps,
  encodeOpenSession,
  loggedCommand,
  type CommandContext,
} from "@raftarium/node";
import { expect, test, vi } from "vitest";
import { defineStateMachine, encodeValue } from "../index.ts";
import { BatchWriter, readBatchPart, toCommandNumber } from "./base/batch-format.ts";
import { versionSwitchEntry } from "./base/entries.ts";
import { Replica } from "./replica.ts";
import { createTimerDescriber, describeBatch, describeBatchCommand } from "./batches/views.ts";
import { CLOCK_TOLERANCE_MS } from "./switches/clock.ts";
import { createReplica } from "../machine/defined-replica.ts";

const initial = () => ({
  total: 0,
  seats: new Map<string, object>(),
  queue: [1, 2],
  long: Array.from({ length: 20 }, (_, at) => at),
  users: [{ tags: new Set(["a", "b"]) }, { tags: new Set(["a"]) }],
  counts: new Map([["a", 1]]),
});
type Action = (state: ReturnType<typeof initial>, context: CommandContext) => unknown;

const ACTIONS: Record<string, Action> = {
  add: (state) => (state.total += 2),
  book: ({ seats }) => void seats.set("4 A", { by: "Ann", bags: [1] }),
  rotate: ({ queue }) => queue.push(queue.shift()! + 10),
  schedule: (_, context) => context.schedule("t", context.timeMs + 5000, "fail"),
  enqueue: (_, context) => context.enqueue("j", { type: "mail" }),
  fail() {
    throw new RangeError("no");
  },
};

/** Returns a replica, and the entries of a batch whose commands name actions. */
function runBatch(commands: readonly (string | Uint8Array)[], timerKeys: readonly string[] = []) {
  const machine = createReplica(
    defineStateMachine({
      name: "views",
      initial,
      apply: (state, name: string, context) => ACTIONS[name]!(state, context),
      describe(): string {
        throw new Error("a bug in describe");
      },
    }),
  );
  const replica = new Replica(machine, { nodeId: 1, isDefined: true, monotonicMs: () => 0 });
  const versions = { clusterVersion: LATEST_CLUSTER_VERSION, version: 1 };
  replica.replicated.apply(versionSwitchEntry(versions, 1, 1000), 1, new EntryContext(1, 1));
  const [tip, writer] = [runSteps(replica.copyTip(1, () => {})), new BatchWriter()];
  for (const each of commands)
    tip.run(writer, typeof each === "string" ? encodeValue(each) : each, null);
  for (const key of timerKeys) tip.run(writer, encodeValue("fail"), key);
  const header = { term: 1, serial: 1, firstNumber: toCommandNumber(2), freesSpace: false };
  return { replica, entries: writer.finish(header, 1000) };
}

test("an entry's view has each command's outcome and changes, even if describe throws", () => {
  const { replica, entries } = runBatch(["add", "fail", "book", "rotate", "schedule"], ["t"]);
  expect(replica.replicated.intent!(entries[0]!)?.batch).toEqual({
    commands: [
      { description: '"add"', returned: "2", changes: ["total = 2"] },
      { description: '"fail"', error: "RangeError: no", changes: [] },
      { description: '"book"', returned: "", changes: ['seats["4 A"] = {by: "Ann", bags: [1]}'] },
      {
        description: '"rotate"',
        returned: "2",
        changes: ["queue now holds [the former queue[1], 11]"],
      },
      { description: '"schedule"', returned: "", changes: ['set the timer "t"'] },
    ],
    count: 6,
    rejectedCount: 2,
    skippedCount: 0,
    timerCount: 1,
  });
  expect(describeBatchCommand(entries, 5, replica.defined!)).toMatchObject({
    timerKey: '"t"',
    changes: ['postpone the timer "t"'],
  });
});

test.each<[Action, ...string[]]>([
  [({ users }) => users[0]!.tags.add("vip"), 'users[0].tags contains "vip"'],
  [({ users }) => users[0]!.tags.delete("a"), 'users[0].tags lacks "a"'],
  [({ users }) => users[1]!.tags.delete("a"), "users[1].tags is empty"],
  [({ counts }) => counts.set("vip", 0), "counts.vip = 0"],
  [({ queue }) => queue.push(3, 4), "queue now holds [the former queue[0 to 1], 3, 4]"],
  [({ queue }) => queue.pop(), "queue now holds [the former queue[0]]"],
  [({ queue }) => queue.splice(0), "queue now holds []"],
  [({ queue }) => queue.unshift(0), "queue now holds [0, 1, 2]"],
  [
    ({ long }) => long.push(...long),
    "long now holds [the former long[0 to 19], 0, 1, 2, 3, … 16 more]",
  ],
  [
    ({ long }) => long.push(long.pop()! + long.pop()!),
    "long now holds [the former long[0 to 17], 37]",
  ],
  [({ long }) => [long.shift(), long.pop()], "long now holds [the former long[1 to 18]]"],
  [
    ({ long }) => ([long[10], long[2]] = [0, 0]),
    "long[2] = 0",
    "long[10] = 0",
    "long has 20 items",
  ],
  [
    ({ long }) => long.splice(1, 0, 7),
    "long now holds [the former long[0], 7, the former long[1 to 19]]",
  ],
  [
    ({ users }) => users.shift() && users[0]!.tags.delete("a"),
    "users[1].tags is empty",
    "users now holds [the former users[1]]",
  ],
  [(_, context) => context.cancel("never set"), 'no timer or job "never set" is pending'],
])("%s is described as %j", (action, ...expected) => {
  ACTIONS["change"] = action;
  const { replica, entries } = runBatch(["change"]);
  expect(replica.replicated.intent!(entries[0]!)!.batch!.commands[0]!.changes).toEqual(expected);
});

test("a 0 in a container that the state lacks is described as either of its meanings", () => {
  ACTIONS["create"] = ({ seats }) => void seats.set("s", new Set());
  ACTIONS["change"] = ({ seats }) => void (seats.get("s") as Set<string>).add("vip");
  const { replica, entries } = runBatch(["create", "change"]);
  const describe = () => describeBatchCommand(entries, 1, replica.defined!).changes;
  expect(describe()).toEqual(['seats.s contains "vip" if it is a Set, or else seats.s.vip = 0']);
  replica.replicated.apply(entries[0]!, 2, new EntryContext(2, 1));
  expect(describe()).toEqual(['seats.s contains "vip"']);
});

test("each part of a large batch has a view, wherever the batch is divided", () => {
  const run = () => runBatch(["add", "fail", "book", "rotate"], ["t"]);
  const whole = run();
  const { commands } = whole.replica.replicated.intent!(whole.entries[0]!)!.batch!;
  for (let partBytes = 1; partBytes <= 200; partBytes += 1) {
    const { replica, entries } = withKnobs({ "batch.partBytesMax": partBytes }, run);
    const [first, ...others] = entries.map((entry) => replica.replicated.intent!(entry)!.batch!);
    // The effects follow the commands, so the first part cannot show them.
    expect(first!.commands).toEqual(
      commands.slice(0, first!.count).map((each) => ({ ...each, changes: ["…"] })),
    );
    const text = replica.replicated.describe(entries[0]!);
    expect(text === "first part of a large change").toBe(first!.count === 0);
    expect(new Set(others.map(({ count }) => count))).toEqual(new Set([0]));
    expect(replica.replicated.describe(entries.at(-1)!)).toBe("last part of a large change");
    expect(describeBatchCommand(entries, 0, replica.defined!).changes).toEqual(["total = 2"]);
  }
});

test("a duplicate has no outcome, and an entry that only opens a session is bookkeeping", () => {
  const add = loggedCommand(encodeValue("add"), { session: 2, sequence: 1, answeredThrough: 0 });
  const { replica, entries } = runBatch([encodeOpenSession(), add, add]);
  const { commands, skippedCount } = replica.replicated.intent!(entries[0]!)!.batch!;
  expect([commands.map(({ returned }) => returned), skippedCount]).toEqual([["2", undefined], 1]);
  const [opening] = runBatch([encodeOpenSession()]).entries;
  expect(replica.replicated.intent!(opening!)).toMatchObject({ bookkeeping: "session" });
});

test("a batch counts as skipped only if it is ignored, and the timers' view changes only with them", () => {
  const { replica, entries } = runBatch(["schedule"], ["t"]);
  const describeTimers = createTimerDescriber(replica.defined!);
  const applyIn = (term: number) =>
    replica.replicated.apply(entries[0]!, term + 1, new EntryContext(term + 1, term)).isSkipped;
  expect(applyIn(1)).not.toBe(true);
  const view = describeTimers();
  const failure = { dueMs: 2000, setMs: 1000, attempts: 1, error: "RangeError: no" };
  expect(view).toEqual({
    earliest: [{ key: '"t"', command: '"fail"', ...failure }],
    count: 1,
    failingCount: 1,
  });
  expect(applyIn(2)).toBe(true);
  expect(describeTimers()).toBe(view);
});

test("a job is described without its reserved time, and its completion is known as one", () => {
  const { replica, entries } = runBatch(["enqueue"]);
  expect(describeBatchCommand(entries, 0, replica.defined!).changes).toEqual([
    'enqueue the job "j"',
  ]);
  replica.replicated.apply(entries[0]!, 2, new EntryContext(2, 1));
  expect(createTimerDescriber(replica.defined!)()).toMatchObject({
    earliest: [{ key: '"j"', dueMs: 0, isJob: true }],
    jobCount: 1,
  });

  const areJobs: boolean[] = [];
  const completed = runBatch(["enqueue", "schedule"], ["j", "t"]);
  completed.replica.listeners.add({
    onTimer: (_index, _key, _command, _result, isJob) => areJobs.push(isJob),
  });
  completed.replica.replicated.apply(completed.entries[0]!, 2, new EntryContext(2, 1));
  expect(areJobs).toEqual([true, false]);
});

test("a failed attempt is no rejected command, and its job is listed beside any number of timers", () => {
  const { replica, entries } = runBatch(["enqueue"]);
  replica.replicated.apply(entries[0]!, 2, new EntryContext(2, 1));
  const [tip, writer] = [runSteps(replica.copyTip(1, () => {})), new BatchWriter()];
  const firstNumber = toCommandNumber(tip.lastNumber + 1);
  tip.failAttempt(writer, replica.timers!.get("j")!, { error: "Error: EDOWN", delayMs: 5000 });
  const [entry] = writer.finish({ term: 1, serial: 2, firstNumber, freesSpace: false }, tip.timeMs);
  expect(describeBatch(readBatchPart(entry!), replica.defined!)).toEqual({
    commands: [
      {
        description: 'attempt 1 of the job "j"',
        error: "Error: EDOWN",
        changes: [],
        isFailedAttempt: true,
      },
    ],
    count: 1,
    rejectedCount: 0,
    skippedCount: 0,
    timerCount: 0,
    failedAttemptCount: 1,
  });
  using addBatch = vi.spyOn(replica.history, "addBatch");
  replica.replicated.apply(entry!, 3, new EntryContext(3, 1));
  expect(addBatch, "the feed retains nothing of it").toHaveBeenCalledExactlyOnceWith(
    3,
    new Uint8Array(),
  );
  for (let at = 0; at < 30; at += 1)
    replica.defined!.replaceTimer({
      key: `t${at}`,
      atMs: at,
      command: "0",
      setMs: 1,
      failure: null,
    });
  const { earliest, ...counts } = createTimerDescriber(replica.defined!)();
  expect(counts).toEqual({ count: 31, failingCount: 0, jobCount: 1, failingJobCount: 1 });
  expect(earliest.slice(20)).toMatchObject([{ key: '"j"', attempts: 1, dueMs: tip.timeMs + 5000 }]);
});

test("a timer that was set later than the clocks' tolerance allows is mistimed, but a job is not", () => {
  const { replica, entries } = runBatch(["enqueue", "schedule"]);
  replica.replicated.apply(entries[0]!, 2, new EntryContext(2, 1));
  replica.state.timeMs -= CLOCK_TOLERANCE_MS;
  expect(replica.mistimedTimers).toEqual([]);
  replica.state.timeMs -= 1;
  expect(replica.mistimedTimers).toMatchObject([{ key: "t" }]);
});

test("the view of the timers follows the counts of those that it does not list", () => {
  const counts = { size: 100, failingCount: 0, jobCount: 0, failingJobCount: 0 };
  const machine = { timers: () => ({ ...counts, earliest: () => [] }) };
  const describeTimers = createTimerDescriber(machine as never);
  expect(describeTimers().count).toBe(100);
  counts.failingCount = 1;
  expect(describeTimers().failingCount).toBe(1);
  counts.jobCount = 1;
  expect(describeTimers().jobCount).toBe(1);
  counts.failingJobCount = 1;
  expect(describeTimers().failingJobCount).toBe(1);
});
