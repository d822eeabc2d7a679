/** Tests that the leader's commands and all queries see ordinary JavaScript, and that a replay does not. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { CLUSTER_VERSION, EntryContext, runSteps, type CommandContext } from "@raftarium/node";
import { decodeOutcome, decodeValue, encodeValue, fromUtf8 } from "../values/encoding.ts";
import { defineStateMachine } from "./define.ts";
import { createReplica, type DefinedReplica } from "./defined-replica.ts";

const TIME_MS = 2e12;
const NO_COMMAND = encodeValue(undefined);
const initial = () => ({ fees: { rate: 5 }, list: [1], at: new Date(0) });
type State = ReturnType<typeof initial>;
type Work = (state: State, context: CommandContext) => unknown;

const onTip = (): EntryContext => new EntryContext(1, 1, TIME_MS);
const wrapped = (): EntryContext => Object.assign(onTip(), { isByteLevel: true });
const earlier = (): EntryContext =>
  new EntryContext(1, 1, TIME_MS, 0, false, CLUSTER_VERSION.deterministicGlobals);

function createReplicaFor(work: Work): DefinedReplica {
  const query = (state: State): unknown => work(state, undefined as never);
  const apply = (state: State, _command: void, context: CommandContext) => work(state, context);
  return createReplica(defineStateMachine({ name: "a", initial, apply, query }));
}

function run(work: Work, context = onTip()): { value: unknown; state: State } {
  const replica = createReplicaFor(work);
  const outcome = decodeOutcome(replica.apply(NO_COMMAND, 1, context).result);
  const value = "value" in outcome ? outcome.value : outcome.rejection.message;
  return { value, state: replica.copyState() as State };
}

const ask = (work: Work): unknown => decodeValue(createReplicaFor(work).query(NO_COMMAND));

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const listGlobals = (): unknown[] => [
  Date,
  Date.prototype.constructor,
  Math.random,
  Reflect.get(Reflect.get(globalThis, "Temporal") as object, "Now"),
];
const HOST_GLOBALS = listGlobals();

function inherit(state: State): unknown {
  const fees = Object.assign(Object.create(state.fees) as State["fees"], { rate: 0 });
  const list = Object.assign(Object.create(state.list) as number[], { 0: 2 });
  return [fees.rate, state.fees.rate, list[0], state.list[0]];
}

const tryClone = (value: unknown): string => {
  try {
    return Object.keys(structuredClone(value) as object).join();
  } catch {
    return "failed";
  }
};

describe.for<[string, Work, unknown, unknown]>([
  [
    "the globals",
    () => listGlobals().map((each, at) => each === HOST_GLOBALS[at]),
    [true, true, true, true],
    [false, false, false, false],
  ],
  ["a write to an object that inherits from the state", inherit, [0, 5, 2, 1], [0, 0, 2, 2]],
  [
    "shift on an object that inherits from an array",
    ({ list }) => [(Object.create(list) as number[]).shift(), list.length],
    [1, 1],
    [1, 0],
  ],
  ["an array's shift on another array", ({ list }) => list.shift.call([2]), 2, 1],
  ["structuredClone in a try block", ({ fees }) => tryClone(fees), "rate", "failed"],
  [
    "structuredClone of a record and a RegExp in a try block",
    ({ fees }) => tryClone({ fees, pattern: /a/ }),
    "fees,pattern",
    "failed",
  ],
])("%s", ([, work, plain, replayed]) => {
  test("a command and a query act as in plain JavaScript", () => {
    expect(work(initial(), undefined as never)).toEqual(plain);
    expect([run(work), ask(work)]).toEqual([{ value: plain, state: initial() }, plain]);
  });

  test("a wrapped definition and an earlier entry act as in 0.18.0", () => {
    expect([run(work, wrapped()).value, run(work, earlier()).value]).toEqual([replayed, replayed]);
  });
});

test("a write through the application's own proxy of the state is stored", () => {
  const { state } = run(({ fees, list }) => {
    Object.assign(new Proxy(fees, {}), { rate: 6, added: 1 });
    new Proxy(list, {}).push(2, 3);
    new Proxy(list, {}).pop();
  });
  expect(state).toEqual({ ...initial(), fees: { rate: 6, added: 1 }, list: [1, 2] });
});

test("a spread copies the context's functions only in a wrapped definition", () => {
  const work: Work = (_state, context) => Object.keys({ ...context }).length;
  expect([run(work).value, run(work, wrapped()).value]).toEqual([3, 7]);
});

test.for<[string, (context: CommandContext) => CommandContext]>([
  ["an object that inherits from it", (context) => Object.create(context) as CommandContext],
  ["a proxy", (context) => new Proxy(context, {})],
  ["an assignment", (context) => Object.assign(context, { cancel: () => {} })],
])("the context keeps its functions if a program extends it with %s", ([, extend]) => {
  const replica = createReplicaFor((_state, context) => {
    const extended = extend(context);
    extended.schedule("key", TIME_MS, extended.random.integer(3, 3));
  });
  replica.apply(NO_COMMAND, 1, onTip());
  expect(replica.timers().first?.command).toBe("3");
});

test("a wrapped definition's effects keep the size by which 0.18.0 has rejected commands", () => {
  const measure = (context: EntryContext): number => {
    const replica = createReplica(
      defineStateMachine({
        name: "a",
        initial: () => ({
          list: Array.from({ length: 100 }, (_, at) => at),
          bits: new Uint8Array(999),
        }),
        apply({ list, bits }) {
          list.sort((left, right) => left - right);
          for (const at of [0, 998]) bits[at] = 1;
        },
      }),
    );
    return replica.apply(NO_COMMAND, 1, context).effects!.length;
  };
  expect([measure(onTip()), measure(wrapped())]).toEqual([96, 1976]);
});

const storeDate: Work = (state, { schedule }) => {
  state.at = new Date(7);
  schedule("key", TIME_MS, state.at);
  return state.at;
};
const DATE_JSON = '{"$date":"1970-01-01T00:00:00.007Z"}';

test.for<[string, () => unknown]>([
  ["a replaced toJSON", () => vi.spyOn(Date.prototype, "toJSON").mockReturnValue("local")],
  [
    "a replaced toISOString",
    () => vi.spyOn(Date.prototype, "toISOString").mockReturnValue("local"),
  ],
  ["fake timers", () => vi.useFakeTimers({ toFake: ["Date"] })],
])("dates are logged as usual under %s", ([, patch]) => {
  const tip = createReplicaFor(storeDate);
  patch();
  const { result, effects } = tip.apply(NO_COMMAND, 1, onTip());
  const texts = [result, encodeValue(new Date(7)), ...tip.snapshot()].map(fromUtf8);
  for (const text of [texts[0], texts[1], texts.slice(2).join(), effects])
    expect(text).toContain(DATE_JSON);
  expect(tip.timers().first?.command).toBe(DATE_JSON);
});

test("a date of fake timers stays one object if a command stores it twice", () => {
  const { state } = run((draft) => {
    vi.useFakeTimers({ toFake: ["Date"] });
    const at = new Date(7);
    Object.assign(draft, { at, names: new Map([[at, "start"]]) });
  });
  expect((state as State & { names: Map<Date, string> }).names.get(state.at)).toBe("start");
});

test("a date of any year is encoded as the built-in toJSON does", () => {
  const yearStarts = ["-000001", "0000", "0100", "+010000"].map((year) =>
    Date.parse(`${year}-01-01T00:00:00Z`),
  );
  const times = [...yearStarts, 0, 1_709_197_689_050, 8.64e15, 1 - 8.64e15];
  for (const date of times.flatMap((time) => [new Date(time), new Date(time - 1)]))
    expect(fromUtf8(encodeValue(date))).toBe(JSON.stringify({ $date: date }));
});

test("an earlier entry's result and timer keep the text of a replaced toJSON", () => {
  vi.spyOn(Date.prototype, "toJSON").mockReturnValue("local");
  const replica = createReplicaFor(storeDate);
  const { result } = replica.apply(NO_COMMAND, 1, earlier());
  const text = '{"$date":"local"}';
  expect([fromUtf8(result), replica.timers().first?.command]).toEqual([text, text]);
});

test("a virtual clock gives commands their context's time and queries its own, also in a fork", () => {
  const replica = createReplicaFor(() => new Date().getTime());
  replica.useVirtualClock(() => ({ timeMs: TIME_MS + 5, index: 0 }));
  const fork = runSteps(replica.fork());
  const results = [
    fork.apply(NO_COMMAND, 1, onTip()).result,
    runSteps(fork.queryInSteps!(NO_COMMAND)!),
  ];
  expect(results.map(decodeValue)).toEqual([TIME_MS, TIME_MS + 5]);
});
