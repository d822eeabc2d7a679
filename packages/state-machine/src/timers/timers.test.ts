/** Tests timers as a replica applies them at cluster version 4. timer-rules.test.ts covers the later rules. */
import { expect, test, vi } from "vitest";
import {
  EntryContext,
  CLUSTER_VERSION,
  createRandom,
  runSteps,
  type CommandContext,
  type MigrationContext,
} from "@raftarium/node";
import { timestampedEntry, versionSwitchEntry } from "../replica/base/entries.ts";
import { Replica } from "../replica/replica.ts";
import { defineStateMachine } from "../machine/define.ts";
import { createReplica, type DefinedReplica } from "../machine/defined-replica.ts";
import {
  decodeOutcome,
  decodeValue,
  encodeValue,
  type CommandOutcome,
} from "../values/encoding.ts";

/** Encodes an entry of cluster version 4, which this release only applies. */
const timerEntry = (timeMs: number, command: Uint8Array): Uint8Array =>
  timestampedEntry(timeMs, command).with(1, 11);
import { TimerTable } from "./timer-table.ts";
import { type Timer } from "./timers.ts";

const WITH_TIMERS: number = CLUSTER_VERSION.deterministicGlobals;

type Action = (context: CommandContext, state: { fired: string[] }) => unknown;

/** A replica whose commands are strings. An empty one runs the test's action. */
class Rig {
  readonly machine: DefinedReplica;
  readonly replica: Replica;
  index = 0;
  #action: Action = () => {};

  constructor(clusterVersion = WITH_TIMERS, migrate?: (context: MigrationContext) => void) {
    const first = defineStateMachine({
      name: "alarms",
      initial: () => ({ fired: [] as string[] }),
      apply: (state, command: unknown, context) => {
        if (command === "") return this.#action(context, state);
        state.fired.push(`${String(command)} at ${context.timeMs}`);
        if (command !== "fail") return undefined;
        context.schedule("again", 0, "fail");
        throw new Error("failed");
      },
    });
    const second = defineStateMachine({
      ...first,
      version: 2,
      previous: first,
      migrate: (state, context) => (migrate?.(context), state),
    });
    this.machine = createReplica(second);
    this.replica = new Replica(this.machine, {
      nodeId: 1,
      isDefined: true,
      monotonicMs: () => 0,
    });
    this.apply(versionSwitchEntry({ clusterVersion, version: 1 }, 9, 0));
  }

  get fired(): string[] {
    return (decodeValue(this.machine.query(new Uint8Array())) as { fired: string[] }).fired;
  }

  get keys(): string[] {
    return this.replica.timers!.earliest(Infinity).map(({ key }) => key);
  }

  apply(entry: Uint8Array): Uint8Array {
    return this.replica.replicated.apply(entry, (this.index += 1)).result as Uint8Array;
  }

  run(action: Action): CommandOutcome {
    this.#action = action;
    return decodeOutcome(this.apply(timestampedEntry(1, encodeValue(""))));
  }

  fire(timeMs: number, command: string): void {
    this.apply(timerEntry(timeMs, encodeValue(command)));
  }

  upgrade(): void {
    this.apply(versionSwitchEntry({ clusterVersion: WITH_TIMERS, version: 2 }, 9, 1));
  }

  hash(): number {
    return runSteps(this.machine.stateHash() as Generator<undefined, number>);
  }

  restore(chunks: Iterable<Uint8Array>): this {
    const restoring = this.machine.restore();
    for (const chunk of chunks) restoring.write(chunk);
    restoring.end();
    return this;
  }
}

const messageOf = (outcome: CommandOutcome): string =>
  "rejection" in outcome ? outcome.rejection.message : "accepted";
const snapshotText = ({ machine }: Rig): string =>
  Buffer.concat([...machine.snapshot()]).toString();

test("an entry fires only the earliest timer, once, and not before its time", () => {
  const rig = new Rig();
  rig.run(({ schedule }) => [schedule("b", 20, "b"), schedule("a", 10, "a")]);
  rig.fire(9, "a");
  rig.fire(25, "b");
  expect(rig.fired).toEqual([]);
  for (const command of ["a", "a", "b", "b"]) rig.fire(30, command);
  expect([rig.fired, rig.keys]).toEqual([["a at 30", "b at 30"], []]);
});

test("an entry that was appended for a replaced or canceled timer has no effect", () => {
  const rig = new Rig();
  rig.run(({ schedule }) => ["a", "b", "c"].map((key) => schedule(key, 10, key)));
  rig.run(({ schedule, cancel }) => [
    cancel("a"),
    schedule("b", 10, "new"),
    schedule("c", 99, "c"),
  ]);
  for (const command of ["a", "b", "new", "c"]) rig.fire(10, command);
  expect([rig.fired, rig.keys]).toEqual([["new at 10"], ["c"]]);
});

test("a rejection undoes schedule and cancel, also if the state refuses a value", () => {
  const rig = new Rig();
  rig.run(({ schedule }) => schedule("kept", 10, "kept"));
  const before = rig.hash();
  const outcome = rig.run(({ schedule, cancel }, state) => {
    cancel("kept");
    schedule("new", 5, "new");
    state.fired.push((() => {}) as never);
  });
  expect(messageOf(outcome)).toContain("got a function");
  expect([rig.keys, rig.hash()]).toEqual([["kept"], before]);
});

test("a timer whose command throws is reported and removed, and its changes are undone", () => {
  const rig = new Rig();
  const onTimer = vi.fn<() => void>();
  rig.replica.listeners.add({ onTimer });
  rig.run(({ schedule }) => schedule("key", 10, "fail"));
  rig.fire(10, "fail");
  expect([rig.fired, rig.keys]).toEqual([[], []]);
  expect(onTimer).toHaveBeenCalledExactlyOnceWith(
    3,
    "key",
    encodeValue("fail"),
    expect.any(Uint8Array),
    false,
  );
  expect(rig.replica.exceptions.rejectedCount).toBe(1);
});

test("a definition inside a byte-level state machine cannot set a timer, which would never fire", () => {
  const machine = createReplica(
    defineStateMachine({
      name: "wrapped",
      initial: () => ({}),
      apply: (_state, command, { schedule }) => schedule("key", 0, command),
    }),
  );
  const { replicated } = new Replica(machine, {
    nodeId: 1,
    isDefined: false,
    monotonicMs: () => 0,
  });
  const versions = { clusterVersion: WITH_TIMERS, version: 1 };
  replicated.apply(versionSwitchEntry(versions, 9, 0), 1);
  const { result } = replicated.apply(timestampedEntry(1, encodeValue("a")), 2);
  expect(messageOf(decodeOutcome(result as Uint8Array))).toContain("byte-level state machine");
  // The wrapper may also pass a context of its own.
  const copied = { index: 3, term: 1, timeMs: 1, random: new EntryContext(3).random };
  const outcome = decodeOutcome(machine.apply(encodeValue("a"), 3, copied).result);
  expect(messageOf(outcome)).toContain("byte-level state machine");
});

test("a timer keeps a copy of its command, which may be a part of the state", () => {
  const rig = new Rig();
  rig.run(({ schedule }, { fired }) => [fired.push("1"), schedule("a", 1, fired), fired.push("2")]);
  expect(rig.replica.timers!.first?.command).toBe('["1"]');
});

test.each<[string, Action]>([
  ["key to be a string, got 7", ({ cancel }) => cancel(7 as never)],
  ["finite number", ({ schedule }) => schedule("a", Number.NaN, "a")],
  ["finite number", ({ schedule }) => schedule("a", "5" as never, "a")],
  ["got a function", ({ schedule }) => schedule("a", 5, { run() {} })],
  ["plain data, got a Buffer", ({ schedule }) => schedule("a", 5, [Buffer.from("a")])],
  ["at most 1048576 bytes", ({ schedule }) => schedule("a", 5, "é".repeat(600_000))],
  ["in migrate, found it in apply", (context) => (context as MigrationContext).timers()],
])("a wrong call rejects its command: %s", (message, action) => {
  expect(messageOf(new Rig().run(action))).toContain(message);
});

test("a context refuses timers after its command has ended", () => {
  let kept!: CommandContext;
  new Rig().run((context) => void (kept = context));
  expect(() => kept.schedule("a", 1, "a")).toThrow("after its end");
});

test.each([CLUSTER_VERSION.timestamps, CLUSTER_VERSION.deferredQueries])(
  "at cluster version %i, a command that uses timers is rejected with the reason",
  (version) => {
    expect(messageOf(new Rig(version).run(({ schedule }) => schedule("a", 1, "a")))).toContain(
      `expected cluster version 4, found ${version}; the cluster switches once every member`,
    );
  },
);

test("with the context of startRaftNode, a command that uses timers is rejected with the reason", () => {
  const machine = createReplica(
    defineStateMachine({
      name: "alarm",
      initial: () => ({}),
      apply: (_state, _command, context) => context.schedule("a", 1, null),
    }),
  );
  const { result } = machine.apply(new Uint8Array(), 1, new EntryContext(1, 1));
  expect(messageOf(decodeOutcome(result))).toContain("startRaftNode logs no time");
});

test("hashes and snapshots cover timers, and are those of 0.16.0 without any", () => {
  const rig = new Rig();
  const actions: Action[] = [
    () => {},
    ({ schedule }) => schedule("a", 1, "a"),
    ({ schedule }) => schedule("a", 2, "a"),
    ({ schedule }) => schedule("a", 2, "b"),
    ({ schedule, cancel }) => [cancel("a"), schedule("b", 2, "b")],
  ];
  expect(new Set(actions.map((action) => (rig.run(action), rig.hash()))).size).toBe(actions.length);
  expect(snapshotText(rig)).toMatch(/^raftarium state 2\n/);
  rig.run(({ cancel }) => cancel("b"));
  expect([rig.hash(), snapshotText(rig)]).toEqual([
    3923572315,
    'raftarium state 1\n[[0,["object"]],[1,"fired",["array"]]]\n',
  ]);
});

test("a snapshot has the timers of its start, in their order, and replaces those of its reader", () => {
  const rig = new Rig();
  rig.run(({ schedule }) => ["c", "a", "b", "c"].map((key) => schedule(key, 10, key)));
  const [hash, snapshot] = [rig.hash(), rig.machine.snapshot()];
  rig.fire(10, "a");
  rig.run(({ schedule }) => schedule("later", 5, "later"));
  rig.restore(snapshot);
  expect([rig.keys, rig.hash()]).toEqual([["a", "b", "c"], hash]);
  expect(rig.restore(new Rig().machine.snapshot()).keys).toEqual([]);
});

test("migrate lists, schedules and cancels timers, and neither a trial nor a throw changes them", () => {
  let fails = true;
  const lists: unknown[] = [];
  const rig = new Rig(WITH_TIMERS, ({ timers, schedule, cancel }) => {
    cancel("a");
    schedule("c", 1, { new: 1n });
    lists.push(timers());
    if (fails) throw new Error("failed");
  });
  rig.run(({ schedule }) => [schedule("a", 10, "a"), schedule("b", 20, "b")]);
  rig.upgrade();
  fails = false;
  runSteps(rig.replica.prepareTrial({ clusterVersion: WITH_TIMERS, version: 2 })());
  expect(rig.keys).toEqual(["a", "b"]);
  rig.upgrade();
  expect(rig.keys).toEqual(["c", "b"]);
  expect(lists.at(-1)).toEqual([
    { key: "c", atMs: 1, command: { new: 1n } },
    { key: "b", atMs: 20, command: "b" },
  ]);
});

test("the two runs of a trial differ if migrate sets different timers", () => {
  let atMs = 0;
  const rig = new Rig(WITH_TIMERS, ({ schedule }) => schedule("a", (atMs += 1), "a"));
  const trial = rig.replica.prepareTrial({ clusterVersion: WITH_TIMERS, version: 2 });
  expect(runSteps(trial())).not.toBe(runSteps(trial()));
});

test("the type of a timer's command follows from apply, even if migrate precedes it", () => {
  const previous = defineStateMachine({ name: "a", initial: () => ({}), apply() {} });
  const { apply } = defineStateMachine({
    name: "a",
    version: 2,
    previous,
    initial: () => ({}),
    migrate: (state, context) => (context.cancel("old"), state),
    apply(_state, command: { id: number }, context) {
      // @ts-expect-error -- The id must be a number.
      context.schedule("a", 1, { id: `${command.id}` });
    },
  });
  const schedule = vi.fn<CommandContext["schedule"]>();
  apply({}, { id: 7 }, { index: 1, schedule });
  expect(schedule).toHaveBeenCalledExactlyOnceWith("a", 1, { id: "7" });
});

test("a timer's entry is described by its command", () => {
  const { replicated } = new Rig().replica;
  const command = encodeValue({ expire: 7 });
  expect(replicated.describe(timerEntry(1, command))).toBe("{expire: 7}");
});

test("the table orders timers as a stable sort does, through random changes", () => {
  const random = createRandom(1);
  const table = new TimerTable(() => {});
  let model: Timer[] = [];
  for (let count = 0; count < 2000; count += 1) {
    const key = String(random.integer(0, 60));
    const timer =
      random.integer(0, 2) === 0
        ? null
        : { key, atMs: random.integer(0, 20), command: "", setMs: 0, failure: null };
    table.commit(new Map([[key, timer]]));
    model = [...model.filter((each) => each.key !== key), ...(timer === null ? [] : [timer])];
    const countMax = random.integer(0, 50);
    const expected = model.toSorted((left, right) => left.atMs - right.atMs).slice(0, countMax);
    expect(
      table
        .earliest(countMax)
        .map((each) => each.key)
        .join(),
    ).toBe(expected.map((each) => each.key).join());
    expect(table.find(() => true, countMax % 9)).toEqual(table.earliest(countMax % 9));
    expect(table.countDue(9)).toBe(model.filter(({ atMs }) => atMs <= 9).length);
  }
});

test("a table has dated timers until the last one is removed", () => {
  const table = new TimerTable(() => {});
  for (const [key, setMs] of Object.entries({ undated: 0, dated: 1 }))
    table.commit(new Map([[key, { key, atMs: 1, command: "null", setMs, failure: null }]]));
  const remove = (key: string) => [table.commit(new Map([[key, null]])), table.hasDatedTimers];
  expect(["undated", "undated", "dated"].map(remove)).toEqual([
    [true, true],
    [false, true],
    [true, false],
  ]);
});
