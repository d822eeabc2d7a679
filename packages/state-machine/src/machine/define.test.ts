/** Tests defined state machines: atomic commands, the encoding, snapshots and the table. */
/* oxlint-disable unicorn/no-array-sort -- The tests change the state in place on purpose. */
import { types } from "node:util";
import { withKnobs } from "@raftarium/knobs";
import * as fc from "fast-check";
import { describe, expect, expectTypeOf, test } from "vitest";
import { EntryContext } from "@raftarium/node";
import { decodeOutcome, decodeValue, defineStateMachine, encodeValue } from "../index.ts";
import type { CommandOutcome, DefinedStateMachine, StateMachineDefinition } from "../index.ts";
import { createReplica } from "./defined-replica.ts";

/** A replica whose commands are functions, so that each test can state its own. */
function replicaOf<State extends object>(initial: () => State) {
  let work: (state: State) => unknown = () => {};
  const machine = createReplica(
    defineStateMachine({
      name: "test",
      initial,
      apply: (state) => work(state),
      query: (state) => work(state),
    }),
  );
  return {
    machine,
    apply(command: (state: State) => unknown, context?: EntryContext): CommandOutcome {
      work = command;
      return decodeOutcome(machine.apply(encodeValue(null), 1, context).result);
    },
    query(query: (state: State) => unknown = (state) => state): unknown {
      work = query;
      return decodeValue(machine.query(encodeValue(undefined)));
    },
  };
}

const snapshotOf = (machine: DefinedStateMachine): Buffer => Buffer.concat([...machine.snapshot()]);

function restore(machine: DefinedStateMachine, bytes: Uint8Array, chunkBytes = 7): void {
  const restoring = machine.restore();
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    restoring.write(bytes.subarray(at, at + chunkBytes));
  }
  restoring.end();
}

const anyValue = fc.anything({
  withBigInt: true,
  withDate: true,
  withMap: true,
  withSet: true,
  key: fc.constantFrom("a", "b", "1", "$map", "$error", "$object", "__proto__"),
});

describe("the encoding", () => {
  test("any supported value survives a command, a snapshot and a query", async () => {
    const box = defineStateMachine({
      name: "box",
      initial: () => ({ value: null as unknown }),
      apply: (state, value: unknown) => (state.value = value),
      query: (state) => state.value,
    });
    await fc.assert(
      fc.property(
        fc.oneof(anyValue, fc.uint8Array(), fc.string({ unit: "binary", size: "medium" })),
        (value) => {
          const [first, second] = [createReplica(box), createReplica(box)];
          expect(decodeOutcome(first.apply(encodeValue(value), 1).result)).toEqual({ value });
          restore(second, snapshotOf(first));
          expect(decodeValue(second.query(encodeValue(undefined)))).toEqual(value);
        },
      ),
    );
  });

  test("the stored formats do not change", () => {
    const value = { a: [1n, new Map([["k", new Set([-0])]]), Uint8Array.of(1), new Date(0), NaN] };
    expect(Buffer.from(encodeValue(value)).toString()).toBe(
      '{"a":[{"$bigint":"1"},{"$map":[["k",{"$set":[0]}]]},{"$bytes":"AQ=="},' +
        '{"$date":"1970-01-01T00:00:00.000Z"},{"$number":"NaN"}]}',
    );
    expect(snapshotOf(replicaOf(() => ({ a: value.a[1], b: value.a[1] })).machine).toString()).toBe(
      'raftarium state 1\n[[0,["object"]],[1,"a",["map"],"b",[2]],[2,"k",["set"]],[3,0]]\n',
    );
  });

  test.each([1n, undefined, NaN, new Date(0), new Map([[1, 1n]])])(
    "the deepest value that can be encoded can also be decoded: %#",
    (leaf) => {
      let bytes = encodeValue(leaf);
      expect(() => {
        for (let value: unknown = [leaf]; ; value = [value]) bytes = encodeValue(value);
      }).toThrow("at most 200 levels");
      expect(encodeValue(decodeValue(bytes))).toEqual(bytes);
    },
  );

  test.each<[unknown, unknown]>([
    [Object.assign(Object.create(Object.create(null)), { id: "1" }), { id: "1" }],
    [new (class ClockDate extends Date {})(5), new Date(5)],
    [new (class Jobs extends Map<number, number> {})([[1, 2]]), new Map([[1, 2]])],
    [new (class Chunk extends Uint8Array {})(2), new Uint8Array(2)],
  ])(
    "a prototype that adds nothing is ignored in commands and answers, but not in apply: %#",
    (value, plain) => {
      expect(decodeValue(encodeValue([value]))).toStrictEqual([plain]);
      const replica = replicaOf((): unknown[] => []);
      expect(replica.query(() => value)).toStrictEqual(plain);
      const rejected = { rejection: { message: expect.stringMatching(/use plain data instead$/) } };
      expect(replica.apply(() => value)).toMatchObject(rejected);
      expect(replica.apply((state) => state.push(value))).toMatchObject(rejected);
    },
  );

  const circular: unknown[] = [];
  circular.push(circular);
  test.each([
    [{ run() {} }, "got a function"],
    [[/x/], "got an instance of RegExp"],
    [
      new (class Jobs extends Map {
        limit = 1;
      })(),
      "got an instance of Jobs",
    ],
    [
      new (class Zoned extends Date {
        zone(): void {}
      })(0),
      "got an instance of Zoned",
    ],
    [
      new (class Deposit {
        amount = 1;
      })(),
      "got an instance of Deposit",
    ],
    [Object.create({ inherited: 1 }), "use plain data"],
    [new URLSearchParams("a=1"), "got an instance of URLSearchParams"],
    [circular, "circular"],
  ])("a value that would not survive is refused: %#", (value, message) => {
    expect(() => encodeValue(value)).toThrow(message);
  });

  test.each(["{", "\xff", '{"$map":1}', '{"$date":"May 5"}', "[".repeat(9999) + "]".repeat(9999)])(
    "a malformed command is rejected before apply runs: %#",
    (text) => {
      const { machine } = replicaOf(() => ({}));
      const bytes = Buffer.from(text, "latin1");
      expect(decodeOutcome(machine.apply(bytes, 1).result)).toHaveProperty("rejection.message");
      expect(machine.describe(bytes)).toContain("malformed");
    },
  );
});

describe("commands", () => {
  const initial = () => {
    const shared = { n: 0 };
    return {
      list: [shared, { n: 1 }, { n: 2 }],
      map: new Map<unknown, { n: number }>([
        [0, shared],
        [shared, { n: 3 }],
      ]),
      set: new Set<unknown>([1, shared]),
      fields: { b: shared, 1: { n: 4 } } as Record<string, { n: number }>,
      bytes: Uint8Array.of(1, 2),
      date: new Date(0),
    };
  };
  type State = ReturnType<typeof initial>;
  const item = (state: State, n: number) => state.list[n] ?? { n };
  const operations: ((state: State, n: number) => unknown)[] = [
    (state, n) => state.list.push({ n }, item(state, n)),
    (state) => state.list.shift(),
    (state) => state.list.pop(),
    (state, n) => state.list.unshift({ n }),
    (state, n) => state.list.splice(n, 1),
    (state) => state.list.sort((a, b) => a.n - b.n).length,
    (state, n) => (state.list.length = Math.min(n, state.list.length)),
    (state, n) => (state.list = state.list.filter((other) => other.n !== n)),
    (state, n) => (item(state, n).n += 1),
    (state, n) => state.list.indexOf(item(state, n)),
    (state, n) => state.map.set(n, item(state, n)).size,
    (state, n) => state.map.set(item(state, n), { n }).get(item(state, n)),
    (state, n) => [state.map.delete(n), state.map.delete(item(state, n))],
    (state) => state.map.forEach((value) => (value.n += 1)),
    (state) => state.map.clear(),
    (state, n) => [...state.set.add(n).add(item(state, n))],
    (state, n) => [state.set.delete(n), state.set.delete(item(state, n)), state.set.size],
    (state, n) => (state.fields["b1a0"[n]!] = item(state, n)),
    (state, n) => [delete state.fields["b1a0"[n]!], "b" in state.fields],
    (state) => [Object.entries(state.fields), [...state.map], JSON.stringify(state.list)],
    (state, n) => [(state.bytes[0] = n), state.date.setTime(n)],
  ];
  const step = fc.tuple(fc.nat(operations.length - 1), fc.nat(3));
  const commands = fc.array(fc.tuple(fc.array(step), fc.boolean()));

  test("drafts behave like plain values, and a command that throws changes nothing", async () => {
    await fc.assert(
      fc.property(commands, (list) => {
        const replica = replicaOf(initial);
        const model = initial();
        for (const [steps, throws] of list) {
          const run = (state: State) =>
            steps.map(([at, n]) => encodeValue(operations[at]!(state, n)).join());
          const outcome = replica.apply((state) => {
            const results = run(state);
            if (throws) throw Object.assign(new RangeError("no"), { code: "E_NO" });
            return results;
          });
          const rejection = { name: "RangeError", message: "no", code: "E_NO" };
          expect(outcome).toEqual(throws ? { rejection } : { value: run(model) });
          // Snapshots also compare the order of keys and which objects are shared.
          expect(snapshotOf(replica.machine).toString()).toBe(
            snapshotOf(replicaOf(() => model).machine).toString(),
          );
        }
      }),
    );
  });

  test("each snapshot holds the state from when it was started, while commands continue to change the state", async () => {
    const check = (steps: (readonly [number, number])[]): void => {
      const replica = replicaOf(initial);
      const snapshots: { before: Buffer; rest: Iterable<Uint8Array>; read: Uint8Array[] }[] = [];
      for (const [at, n] of steps) {
        const before = snapshotOf(replica.machine);
        snapshots.push({ before, rest: replica.machine.snapshot(), read: [] });
        replica.apply((state) => operations[at]!(state, n));
        for (const { rest, read } of snapshots) {
          for (let count = 0; count < n; count += 1)
            read.push(rest[Symbol.iterator]().next().value ?? Uint8Array.of());
        }
      }
      for (const { before, rest, read } of snapshots)
        expect(Buffer.concat([...read, ...rest]).toString()).toBe(before.toString());
    };
    await fc.assert(
      fc.property(fc.array(step), (steps) =>
        withKnobs({ "machineSnapshot.chunkBytes": 30 }, () => check(steps)),
      ),
    );
  });

  test.each<[string, (state: Record<string, unknown>) => unknown]>([
    ["stores a function", (state) => void (state["b"] = { run() {} })],
    ["stores a class instance", (state) => void (state["b"] = new URL("http://a"))],
    [
      "stores an accessor",
      (state) =>
        void (state["b"] = {
          get now() {
            return 1;
          },
        }),
    ],
    ["stores a symbol key", (state) => void (state["b"] = { [Symbol("id")]: 1 })],
    ["stores an array with properties", (state) => void (state["b"] = /a/.exec("a"))],
    ["stores an array with holes", (state) => void (state["b"] = Object.assign([], { 2: 1 }))],
    [
      "stores a Map with properties",
      (state) => void (state["b"] = Object.assign(new Map(), { a: 1 })),
    ],
    ["returns a function", () => () => {}],
    ["returns a rejected promise", () => Promise.reject(new Error("late"))],
    ["freezes the state", (state) => Object.freeze(state)],
    ["makes a huge array", (state) => ((state["list"] as number[])[4e9] = 1)],
    ["writes through __proto__", (state) => ((state["__proto__"] as { x: number }).x = 1)],
  ])("a command that %s is rejected in cluster version 1, and changes nothing", (_, command) => {
    const context = new EntryContext(1, 1, 1, 0, false, 1);
    const replica = replicaOf((): Record<string, unknown> => ({ a: 0, list: [] }));
    expect(replica.apply((state) => ((state["a"] = 1), command(state)), context)).toHaveProperty(
      "rejection",
    );
    expect(replica.query()).toEqual({ a: 0, list: [] });
  });

  test("the state shares no object with the application", () => {
    const constant = Object.freeze({ tags: ["a"] });
    const replica = replicaOf(() => ({ first: constant, second: { tags: ["b"] } }));
    replica.apply((state) => (state.second = constant));
    replica.apply((state) => [state.first.tags.push("x"), state.second.tags.push("y")]);
    expect(constant.tags).toEqual(["a"]);
    expect(replica.query()).toEqual({ first: { tags: ["a", "x"] }, second: { tags: ["a", "y"] } });
  });

  test("a query cannot change the state", () => {
    const replica = replicaOf(() => ({ list: [2, 1] }));
    expect(replica.query((state) => state.list.sort((a, b) => a - b))).toEqual([1, 2]);
    expect(replica.query()).toEqual({ list: [2, 1] });
  });

  test("structuredClone works on the state", () => {
    const replica = replicaOf(() => ({ map: new Map([[1, 1]]) }));
    const outcome = replica.apply((state) => structuredClone(state.map.set(state.map.size + 1, 2)));
    expect(outcome).toHaveProperty("value.size", 2);
    expect(replica.query((state) => structuredClone(state).map.size)).toBe(2);
  });

  test("structuredClone turns a null-prototype object into an ordinary object, as in earlier releases", () => {
    const replica = replicaOf(() => ({ names: Object.create(null) as object }));
    expect(replica.query((state) => "toString" in structuredClone(state.names))).toBe(true);
  });

  test("structuredClone of one field copies nothing else", () => {
    const replica = replicaOf(() => ({ settings: { limit: 1 }, other: {} }));
    const original = structuredClone;
    const isDraft = (state: object) => [structuredClone(state), types.isProxy(state)];
    expect(replica.apply((state) => isDraft(state.settings))).toEqual({
      value: [{ limit: 1 }, true],
    });
    expect(structuredClone).toBe(original);
    expect(replica.apply((state) => original(state.settings))).toEqual({ value: { limit: 1 } });
  });

  test("the random numbers of a command are the same in every release", () => {
    const { random } = new EntryContext(7, 1, 1, 42);
    expect([random.integer(0, 999), random.fraction()]).toEqual([829, 0.7063743921154781]);
  });
});

test("a large, deep and circular state is restored from many chunks", () => {
  interface Link {
    next: Link | null;
  }
  const initial = () => ({ head: null as Link | null, map: new Map<number, unknown>() });
  const [first, second] = [replicaOf(initial), replicaOf(initial)];
  first.apply((state) => {
    for (let at = 0; at < 20_000; at += 1) {
      state.head = { next: state.head };
      state.map.set(at, state);
    }
  });
  expect([...first.machine.snapshot()].length).toBeGreaterThan(10);
  restore(second.machine, snapshotOf(first.machine), 10_000);
  expect(snapshotOf(second.machine).equals(snapshotOf(first.machine))).toBe(true);
  expect(second.query((state) => state.map.get(19_999) === state)).toBe(true);
  expect(() => restore(second.machine, Buffer.from("[]"))).toThrow("another format");
});

test("the table shows every field, even next to a large one", () => {
  const jobs = new Map(Array.from({ length: 99 }, (_, id) => [id, { tags: new Set(["a\n"]) }]));
  const { machine } = replicaOf(() => ({ jobs, total: 2n, users: { ann: [1] }, empty: [] }));
  expect(machine.rows(5)).toEqual([
    { key: "empty", value: "[]" },
    { key: "jobs[0]", value: '{tags: Set {"a\\n"}}' },
    { key: "jobs[1]", value: '{tags: Set {"a\\n"}}' },
    { key: "total", value: "2n" },
    { key: "users.ann", value: "[1]" },
  ]);
  expect(machine.describe(encodeValue({ add: 2 }))).toBe("{add: 2}");
});

test("an invariant reports a violation by its result or by throwing", () => {
  const check = (invariant: () => boolean | string | undefined) =>
    createReplica(
      defineStateMachine({ name: "a", initial: () => ({}), apply() {}, invariant }),
    ).checkInvariant();
  expect([check(() => true), check(() => undefined)]).toEqual([null, null]);
  expect(check(() => false)).toContain("false");
  expect(check(() => "negative")).toBe("negative");
  expect(check(() => expect.fail("broken"))).toBe("broken");
  const returning = (verdict: unknown) => check(() => verdict as boolean);
  expect([null, [], { parsed: true }, 1].map(returning)).toEqual([null, null, null, null]);
  expect([new Error("negative"), ["negative"], 0, Number.NaN].map(returning)).toEqual([
    "negative",
    'the invariant returned ["negative"]',
    "the invariant returned 0",
    "the invariant returned NaN",
  ]);
});

test.each([
  [{ name: "a b" }, "expected name to be"],
  [{ apply: undefined }, "expected apply to be a function"],
  [{ apply: async () => {} }, "expected apply to be synchronous"],
  [{ version: 0 }, "expected version to be a whole number"],
  [{ migrate: () => ({}) }, "expected previous, the definition"],
  [
    { previous: defineStateMachine({ name: "a", initial: () => ({}), apply() {} }) },
    "version to be 2",
  ],
  [{ querry() {} }, 'got "querry"'],
  [{ initial: () => 0 }, "expected initial() to return an object, got 0"],
  [{ initial: () => ({ at: /x/ }) }, "got an instance of RegExp"],
])("a mistake in a definition is explained: %#", (members, message) => {
  const spec = { name: "a", initial: () => ({}), apply() {}, ...members };
  expect(() => createReplica(defineStateMachine(spec as never))).toThrow(message);
});

test("set operations see the changes that the same command has made", () => {
  const replica = replicaOf(() => ({ ids: new Set([1]) }));
  const outcome = replica.apply(({ ids }) => {
    const changed = ids.add(2) as Set<number> & { union(other: Set<number>): Set<number> };
    return [...changed.union(new Set([3]))];
  });
  expect(outcome).toEqual({ value: [1, 2, 3] });
});

test("a command that defines an accessor in the state is rejected", () => {
  const replica = replicaOf(() => ({ count: 1 }));
  const outcome = replica.apply((state) => Object.defineProperty(state, "count", { get: () => 2 }));
  expect(JSON.stringify(outcome)).toContain("define an accessor");
  expect(replica.query()).toEqual({ count: 1 });
});

test("freesSpace decides which commands a full disk accepts, and an error in it means no", () => {
  const machine = createReplica(
    defineStateMachine({
      name: "documents",
      initial: () => ({}),
      apply: (_state, _command: { kind: string }) => {},
      freesSpace: ({ kind }) => kind === "delete",
    }),
  );
  const commands = [{ kind: "delete" }, { kind: "add" }, null].map((each) => encodeValue(each));
  expect(commands.map((bytes) => machine.freesSpace?.(bytes))).toEqual([true, false, false]);
});

test("a later version can keep generateCommandFromState by its name", () => {
  const first = defineStateMachine({
    name: "counter",
    initial: () => ({ total: 0 }),
    apply: (state, add: number) => (state.total += add),
    generateCommandFromState: (state) => -state.total,
  });
  const second = defineStateMachine({
    name: first.name,
    version: 2,
    previous: first,
    initial: () => ({ total: 0, count: 0 }),
    migrate: (state) => ({ ...state, count: 0 }),
    apply: (state, add: number, context) => first.apply(state, add, context),
    generateCommandFromState: first.generateCommandFromState,
  });
  expect(
    second.generateCommandFromState?.({ total: 3, count: 1 }, new EntryContext(1).random),
  ).toBe(-3);
});

test("the generators and migrate may return literal types without an annotation", () => {
  type Command = { type: "open"; id: number } | { type: "close"; ids: number[] };
  const previous = defineStateMachine({ name: "doors", initial: () => ({ id: 1 }), apply() {} });
  const doors = defineStateMachine({
    name: "doors",
    version: 2,
    previous,
    initial: () => ({ id: 1, last: "close" as Command["type"] }),
    apply: (state, command: Command) => (state.last = command.type),
    migrate: ({ id }) => ({ id, last: "open" }),
    generateCommand: (random) => ({ type: "open", id: random.integer(1, 9) }),
    generateCommandFromState: ({ id }) => (id > 0 ? { type: "close", ids: [id] } : undefined),
  });
  expectTypeOf(doors.generateCommand!).returns.toEqualTypeOf<Command>();
});

test("a later version keeps its types if it names the members that stay the same", () => {
  const first = defineStateMachine({
    name: "counter",
    initial: () => ({ total: 0 }),
    apply: (state, command: { add: number }) => (state.total += command.add),
    query: (state, factor: number) => state.total * factor,
    describe: (command) => `add ${command.add}`,
    freesSpace: (command) => command.add < 0,
    generateCommand: (random) => ({ add: random.integer(1, 9) }),
    generateCommandFromState: ({ total }) => ({ add: -total }),
    invariant: (state) => state.total >= 0,
  });
  const second = defineStateMachine({
    name: first.name,
    version: 2,
    previous: first,
    describe: first.describe,
    query: first.query,
    invariant: first.invariant,
    initial: () => ({ total: 0, changedAtMs: 0 }),
    migrate: ({ total }, { timeMs }) => ({ total, changedAtMs: timeMs }),
    apply(state, command: { add: number }, context) {
      state.changedAtMs = context.timeMs;
      return first.apply(state, command, context);
    },
    freesSpace: first.freesSpace,
    generateCommand: first.generateCommand,
    generateCommandFromState: first.generateCommandFromState,
  });
  expectTypeOf(second).toEqualTypeOf<
    StateMachineDefinition<
      { total: number; changedAtMs: number },
      { add: number },
      number,
      number,
      number
    >
  >();
  expect(createReplica(second).describe(encodeValue({ add: 2 }))).toBe("add 2");
  defineStateMachine({
    name: "other",
    initial: () => ({}),
    apply: (_state, command: string) => command,
    // @ts-expect-error -- The function belongs to other commands.
    describe: first.describe,
  });
});
