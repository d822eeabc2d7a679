/** Tests the copies and the checks between a node and a byte-level state machine. */
import { runInNewContext } from "node:vm";
import { describe, expect, test, vi } from "vitest";
import {
  InvalidResponse,
  SESSION_LIMITS,
  runSteps,
  withSessions,
  encodeOpenSession,
  loggedCommand,
  type StateMachine,
} from "@raftarium/node";
import { NOTHING, withReplicaSessions } from "../replica/sessions.ts";
import { readStateMachineModule } from "./module.ts";

const NODE = { id: 2, dataDir: "/data" };
const ONE = Uint8Array.of(1);
const REQUIRED = {
  apply: () => ({ result: ONE }),
  query: () => ONE,
  snapshot: () => [].values(),
  restore: () => ({ write() {}, end() {} }),
  stateHash: () => 0,
};

const createMachine = (members: object = {}): StateMachine =>
  readStateMachineModule({ default: () => ({ ...REQUIRED, ...members }) }, "m.js").create(NODE);

function* returnLater(value: unknown): Generator<undefined, unknown> {
  yield;
  return value;
}

type Use = (machine: StateMachine, bytes: Uint8Array) => unknown;

test.each<[string, Use]>([
  ["apply", (machine, bytes) => machine.apply(bytes, 1)],
  ["applyInSteps", (machine, bytes) => machine.applyInSteps!(bytes, 1)],
  ["query", (machine, bytes) => machine.query(bytes)],
  ["queryInSteps", (machine, bytes) => machine.queryInSteps!(bytes)],
  ["describe", (machine, bytes) => machine.describe(bytes)],
  ["intent", (machine, bytes) => machine.intent!(bytes)],
  ["freesSpace", (machine, bytes) => machine.freesSpace!(bytes)],
  ["write", (machine, bytes) => machine.restore(1).write(bytes)],
])("%s may overwrite the whole buffer of its argument", (member, use) => {
  const overwrite = vi.fn((bytes: Uint8Array) => void new Uint8Array(bytes.buffer).fill(0));
  const restore = () => ({ write: overwrite, end() {} });
  const bytes = Uint8Array.of(1, 2);
  use(createMachine({ [member]: overwrite, restore }), bytes.subarray(1));
  expect([bytes, overwrite.mock.lastCall?.[0]]).toEqual([Uint8Array.of(1, 2), Uint8Array.of(0)]);
});

test.each<[string, (buffer: Uint8Array) => unknown, Use]>([
  ["apply", (result) => ({ result }), (machine) => machine.apply(ONE, 1).result],
  [
    "applyInSteps",
    (result) => returnLater({ result }),
    (machine) => runSteps(machine.applyInSteps!(ONE, 1)!).result,
  ],
  ["query", (answer) => answer, (machine) => machine.query(ONE)],
  ["queryInSteps", returnLater, (machine) => runSteps(machine.queryInSteps!(ONE)!)],
  ["snapshot", (chunk) => [chunk, chunk].values(), (machine) => [...machine.snapshot()][1]],
  ["maintenance", (command) => command, (machine) => machine.maintenance!()],
])("%s may reuse the buffer that it has returned", (member, wrap, use) => {
  const buffer = Buffer.of(7);
  const returned = use(createMachine({ [member]: () => wrap(buffer) }), ONE);
  buffer.fill(0);
  expect(returned).toEqual(Uint8Array.of(7));
});

test("the bytes of another realm are accepted", () => {
  const machine = createMachine({ query: (): unknown => runInNewContext("Uint8Array.of(1)") });
  expect(machine.query(ONE)).toEqual(ONE);
});

test("a generator's snapshot has the state of its call, and ends if it is abandoned unread", () => {
  const state = { sum: 1, openCount: 0 };
  const machine = createMachine({
    *snapshot() {
      state.openCount += 1;
      try {
        yield* [Uint8Array.of(state.sum)];
      } finally {
        state.openCount -= 1;
      }
    },
  });
  const [read, abandoned] = [machine.snapshot(), machine.snapshot()];
  state.sum = 2;
  abandoned.return!();
  expect([[...read], state.openCount]).toEqual([[ONE], 0]);
});

const reject = (): Promise<never> => Promise.reject(new Error("late"));
async function* yieldLater() {}
const [readSnapshot, restoreOne]: [Use, Use] = [
  (machine) => [...machine.snapshot()],
  (machine) => {
    const restoring = machine.restore(1);
    restoring.write(ONE);
    restoring.end();
  },
];

test.each<[string, object, Use]>([
  ["apply to be synchronous", { apply: reject }, (machine) => machine.apply(ONE, 1)],
  [
    "applyInSteps to return a synchronous generator",
    { applyInSteps: yieldLater },
    (machine) => machine.applyInSteps!(ONE, 1),
  ],
  ['query to return a Uint8Array, got "1"', { query: () => "1" }, (machine) => machine.query(ONE)],
  ["query to be synchronous", { query: reject }, (machine) => machine.query(ONE)],
  [
    "queryInSteps to return a Uint8Array, got 1",
    { queryInSteps: () => returnLater(1) },
    (machine) => runSteps(machine.queryInSteps!(ONE)!),
  ],
  ["snapshot to return a synchronous iterator", { snapshot: () => [ONE] }, readSnapshot],
  ["snapshot to return a synchronous iterator", { snapshot: yieldLater }, readSnapshot],
  [
    'snapshot to yield a Uint8Array, got "a"',
    { snapshot: () => [ONE, "a"].values() },
    readSnapshot,
  ],
  ["restore to return { write, end }", { restore() {} }, restoreOne],
  [
    "restore().write to be synchronous",
    { restore: () => ({ write: reject, end() {} }) },
    restoreOne,
  ],
  ["restore().end to be synchronous", { restore: () => ({ write() {}, end: reject }) }, restoreOne],
  [
    "restore().end to do its work at once",
    { restore: () => ({ write() {}, end: returnLater }) },
    restoreOne,
  ],
  [
    "queryInSteps to return a Uint8Array, got undefined",
    { queryInSteps: () => returnLater(undefined) },
    (machine) => runSteps(machine.queryInSteps!(ONE)!),
  ],
  ["apply in m.js to be a plain function", { apply: returnLater }, () => {}],
  ["stateHash to return a number", { stateHash: () => null }, (machine) => machine.stateHash!()],
  ["rows to return an array", { rows: () => new Map() }, (machine) => machine.rows(1)],
  ["maintenance to return a", { maintenance: () => "a" }, (machine) => machine.maintenance!()],
  ["snapshotBytes to return a", { snapshotBytes: () => 1n }, (machine) => machine.snapshotBytes!()],
])("a value of the wrong type fails with 'expected %s'", (message, members, use) => {
  expect(() => use(createMachine(members), ONE)).toThrow(`expected ${message}`);
});

test("a generator that returns null leaves the work to apply or query", () => {
  const returnNull = () => returnLater(null);
  const machine = createMachine({ applyInSteps: returnNull, queryInSteps: returnNull });
  expect(runSteps(machine.applyInSteps!(ONE, 1)!)).toMatchObject({
    result: ONE,
    invalid: undefined,
  });
  expect(runSteps(machine.queryInSteps!(ONE)!)).toEqual(ONE);
});

test("an unknown size of the snapshot counts as a missing estimate", () => {
  expect(createMachine({ snapshotBytes: () => null }).snapshotBytes!()).toBe(
    Number.MAX_SAFE_INTEGER,
  );
});

test("observers get only intents and rows that they can encode", () => {
  const readIntent = (intent: () => unknown) => createMachine({ intent }).intent!(ONE);
  const writes = [{ key: "a", scope: "one", deletes: false, value: "b" }];
  expect(readIntent(() => ({ writes }))).toEqual({ writes, conditional: false });
  expect(readIntent(() => expect.fail())).toBeUndefined();
  for (const intent of [["a"], { writes: [{ ...writes[0], value: 1 }] }])
    expect(readIntent(() => intent)).toMatchObject({
      writes: [],
      label: expect.stringContaining("expected intent"),
    });
  expect(createMachine({ rows: () => [{ key: "a", value: 1 }] }).rows(1)).toEqual([
    { key: "a", value: "1" },
  ]);
});

test("a machine needs nothing for the web UI, which then reads its rows after each command", () => {
  const machine = createMachine();
  expect([machine.describe(ONE), machine.rows(1)]).toEqual(["1 bytes", []]);
  expect(machine.apply(ONE, 1)).toMatchObject({ changes: [], isPartial: true });
  const changes = [{ key: ONE, value: null }];
  const listing = createMachine({ apply: () => ({ changes }) });
  expect(listing.apply(ONE, 1)).toMatchObject({ changes, isPartial: false });
});

test("a command that makes describe throw is described by its length", () => {
  expect(createMachine({ describe: () => expect.fail() }).describe(ONE)).toBe("1 bytes");
});

test("create gets its node, and the methods and the invariant get the program's own object", () => {
  class Machine {
    #node: object;
    constructor(node: object) {
      const { query: _query, ...others } = REQUIRED;
      Object.assign(this, others);
      this.#node = node;
    }
    query(): Uint8Array {
      return Buffer.from(JSON.stringify(this.#node));
    }
  }
  const exports = {
    default: (node: object) => new Machine(node),
    invariant: (machine: object) => machine instanceof Machine,
  };
  const { create, invariant } = readStateMachineModule(exports, "m.js");
  const machine = create(NODE);
  expect(JSON.parse(Buffer.from(machine.query(ONE)).toString())).toEqual(NODE);
  expect(invariant!(machine)).toBe(true);
});

describe("a result in a session", () => {
  const commandAt = (sequence: number): Uint8Array =>
    loggedCommand(ONE, { session: 1, sequence, answeredThrough: 0 });

  function openSession(returned: unknown, members: object = {}) {
    const sessions = withReplicaSessions(createMachine({ apply: () => returned, ...members }), {
      skips: () => false,
      restores: () => true,
      record: (_command, _index, applied) => (applied === "skipped" ? NOTHING : applied),
    });
    sessions.apply(encodeOpenSession(), 1);
    return sessions;
  }

  /** Returns the results of a command, of its retry, and of a retry after a restore. */
  function retry(returned: unknown, members?: object): unknown[] {
    const [first, restored] = [openSession(returned, members), openSession({}, members)];
    const results = [2, 3].map((index) => first.apply(commandAt(1), index).result);
    const restoring = restored.restore(3);
    for (const chunk of first.snapshot()) restoring.write(chunk);
    restoring.end();
    return [...results, restored.apply(commandAt(1), 4).result];
  }

  test.each([{}, { result: null }])("is empty if apply returns %j", (returned) => {
    const empty = Array.from({ length: 3 }, () => new Uint8Array());
    expect(retry(returned)).toStrictEqual(empty);
    expect(retry(returned, { storedIndex: () => 0 })).toStrictEqual(empty);
  });

  test.each([
    [undefined, "undefined"],
    [Buffer.from("a"), "Uint8Array(a)"],
    [{ result: "3" }, '{result: "3"}'],
    [{ result: 0 }, "{result: 0}"],
    [{ result: Uint16Array.of(256) }, "{result: [object Uint16Array]}"],
  ])("is invalid, also in each retry, if apply returns %o", (returned, found) => {
    const results = retry(returned);
    expect(results.map((result) => result instanceof InvalidResponse)).toEqual([true, true, true]);
    expect(results[0]).toHaveProperty(
      "problem",
      `expected apply to return { result: Uint8Array }, got ${found}`,
    );
  });

  const HALF = "x".repeat(SESSION_LIMITS.bytesPerSessionMax / 2);

  test.each([
    ["a string that fills half of a session", HALF, true],
    ["a string that exceeds a session", HALF + HALF, false],
    ["an object without a length", { HALF }, false],
  ])("evicts as in 0.21.0, which cached it unchecked, if it is %s", (_name, result, evicts) => {
    const unchecked = withSessions(
      { ...createMachine(), apply: () => ({ result: result as never, changes: [] }) },
      { encode: (each: Uint8Array) => each, decode: (bytes) => bytes },
    );
    unchecked.apply(encodeOpenSession(), 1);
    for (const sessions of [unchecked, openSession({ result })]) {
      for (const sequence of [1, 2]) sessions.apply(commandAt(sequence), 1 + sequence);
      // The header has 8 bytes, the number of sessions 4, and the id 8.
      const forgottenThrough = Buffer.concat([...sessions.snapshot()]).readDoubleBE(20);
      expect(forgottenThrough).toBe(Number(evicts));
    }
  });
});

describe("a stored index that another node has advanced", () => {
  function openShared() {
    const file = { index: 3 };
    const apply = (_command: Uint8Array, index: number) => ((file.index = index), {});
    const machine = createMachine({ apply, storedIndex: () => file.index });
    expect(machine.storedIndex!()).toBe(3);
    return { file, machine };
  }

  test.each<[string, Use]>([
    ["the first command", (machine) => machine.apply(ONE, 4)],
    ["a hash", (machine) => machine.stateHash!()],
    ["a restore", (machine) => machine.restore(4)],
  ])("is refused before %s", (_name, use) => {
    const { file, machine } = openShared();
    file.index = 4;
    expect(() => use(machine, ONE)).toThrow(/storedIndex\(\) to be at most 3, .* found 4, so/);
  });

  test("is refused during a long run of commands, whose own indexes are accepted", () => {
    const { file, machine } = openShared();
    let index = 4;
    for (; index < 300; index += 1) machine.apply(ONE, index);
    expect(() => {
      for (; index < 600; index += 1) machine.apply(ONE, (file.index = index));
    }).toThrow("another node or a restore writes to the same files");
  });
});
