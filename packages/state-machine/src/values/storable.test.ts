import { expect, test } from "vitest";
import { EntryContext, runSteps } from "@raftarium/node";
import { createReplica } from "../machine/defined-replica.ts";
import { decodeOutcome, defineStateMachine, encodeValue } from "../index.ts";
import { checkInitialState } from "../machine/initial-state.ts";

const initial = () => ({
  value: null as unknown,
  list: Array.from({ length: 20 }, (_, at) => at),
  set: new Set([1, 2, 3]),
  bytes: new Uint8Array(2),
  users: new Map([["ann", { since: new Date(0), extra: null as unknown }]]),
});
type Command = (state: ReturnType<typeof initial>) => unknown;

function run(command: Command, clusterVersion?: number) {
  const definition = defineStateMachine({ name: "a", initial, apply: (state) => command(state) });
  const machine = createReplica(definition);
  const context = new EntryContext(1, 1, 1, 0, false, clusterVersion);
  const outcome = decodeOutcome(machine.apply(encodeValue(undefined), 1, context).result);
  return { outcome, state: machine.copyState() };
}

const store =
  (value: unknown): Command =>
  (state) =>
    void (state.value = value);
const withGetter = Object.defineProperty({}, "count", { get: () => 1, enumerable: true });

test.each<[string, Command]>([
  ["state.value: expected plain data, got the accessor count", store(withGetter)],
  [
    "state.value[0]: expected plain data, got an array with the property index",
    store([/a/.exec("a")]),
  ],
  ["a Map with the property limit", store(Object.assign(new Map(), { limit: 5 }))],
  ["a Uint8Array with the property type", store(Object.assign(new Uint8Array(1024), { type: 1 }))],
  [
    "state.bytes: expected plain data, got a Uint8Array with the property type",
    (state) => void Object.assign(state.bytes, { type: 1 }),
  ],
  ["the key Symbol(tag)", store({ [Symbol("tag")]: 1 })],
  ["the non-enumerable property id", store(Object.defineProperty({}, "id", { value: 1 }))],
  [
    "the non-enumerable property id",
    (state) => void Object.defineProperty(state, "id", { value: 1 }),
  ],
  ["an instance of Stack", store(new (class Stack extends Array {})())],
  ["state.value: expected plain data, got an array with holes", store(Array(3))],
  [
    "state.list: expected plain data, got an array with holes",
    (state) => Reflect.deleteProperty(state.list, 1),
  ],
  ["an array with holes", (state) => (state.list[25] = 1)],
  ["an array with holes", (state) => (state.list.length = 25)],
  [
    'state.users.get("ann").extra: expected plain data, got a Buffer',
    (state) => void (state.users.get("ann")!.extra = Buffer.from("hi")),
  ],
  [
    'state.users.get("ann").since: expected plain data, got a Date with the property zone',
    (state) => void Object.assign(state.users.get("ann")!.since, { zone: "UTC" }),
  ],
])("a command that cluster version 3 accepts is rejected with '%s'", (message, command) => {
  expect(run(command, 3).outcome).toHaveProperty("value");
  const { outcome, state } = run(command);
  expect(outcome).toHaveProperty("rejection.message", expect.stringContaining(message));
  expect(state).toEqual(initial());
});

test.each<[number, PropertyKey, boolean]>([
  [1025, "type", true],
  [1025, "type", false],
  [2, Symbol("tag"), true],
])(
  "a Uint8Array of %i bytes with the property %s is rejected from cluster version 5",
  (length, key, enumerable) => {
    const bytes = new Uint8Array(length + 1).subarray(1);
    expect(run(store(bytes), 5).outcome).toHaveProperty("value");
    Object.defineProperty(bytes, key, { value: 1, enumerable });
    expect(run(store(bytes), 4).outcome).toHaveProperty("value");
    expect(run(store(bytes), 5).outcome).toHaveProperty(
      "rejection.message",
      expect.stringContaining("state.value: expected plain data, got a Uint8Array with a property"),
    );
  },
);

const longArray = (): number[] => Array.from({ length: 1000 }, (_, at) => at);

test.each<[string, (array: number[]) => unknown]>([
  ["an array with the property total", (array) => Object.assign(array, { total: 1 })],
  ["an array with the property id", (array) => Object.defineProperty(array, "id", { value: 1 })],
  ["an array with the property Symbol(tag)", (array) => Reflect.set(array, Symbol("tag"), 1)],
  ["an array with the property 4294967295", (array) => (array[2 ** 32 - 1] = 1)],
  ["an array with holes", (array) => Reflect.deleteProperty(array, 999)],
  [
    "an instance of Stack",
    (array) => Reflect.setPrototypeOf(array, class Stack extends Array {}.prototype),
  ],
])("a long array is accepted, unless it is %s", (message, change) => {
  const array = longArray();
  expect(run(store(array)).state).toHaveProperty("value", longArray());
  change(array);
  for (const value of [array, new Proxy(array, {})]) {
    const { outcome } = run(store(value));
    expect(outcome).toHaveProperty("rejection.message", expect.stringContaining(message));
  }
});

test("the rejection of an unsupported value names its field from cluster version 4", () => {
  const command = store({ run() {} });
  expect(run(command).outcome).toHaveProperty(
    "rejection.message",
    expect.stringMatching(/^cannot store state.value.run: /),
  );
  expect(run(command, 3).outcome).toHaveProperty(
    "rejection.message",
    expect.stringMatching(/^expected a string/),
  );
});

const resume = (iterator: Iterable<unknown>): unknown[] => {
  const [first] = iterator;
  return [first, ...iterator];
};

test.each<[string, Command]>([
  ["stores a frozen object", store(Object.freeze({ a: [undefined, -0] }))],
  ["stores a global match", store("a a".match(/a/g))],
  ["resumes the iterator of a Set", (state) => resume(state.set.values())],
  ["resumes the keys of a Map", (state) => resume(state.users.set("bob", null!).keys())],
  ["overwrites one field", (state) => [(state.value = 1), state.value, Object.keys(state)]],
  [
    "overwrites a field and then removes another",
    (state) => [(state.value = 1), Reflect.deleteProperty(state, "set"), Object.keys(state)],
  ],
  ["fills its holes", ({ list }) => ((list.length = 25), list.fill(0, 20).length)],
  [
    "moves items",
    ({ list }) => [list.unshift(1, 2), list.splice(3, 2, 7), list.pop(), list.shift()],
  ],
  [
    "filters its holes out",
    (state) => {
      Reflect.deleteProperty(state.list, 1);
      const seen = [1 in state.list, Object.keys(state.list), state.list.reduce((a, b) => a + b)];
      state.list = state.list.filter(() => true);
      return seen;
    },
  ],
  [
    "splices a moved hole out",
    ({ list }) => [
      Reflect.deleteProperty(list, 5),
      list.unshift(9),
      6 in list,
      list.splice(6, 1).length,
    ],
  ],
])("a command that %s behaves as in plain JavaScript", (_, command) => {
  const state = initial();
  expect(run(command)).toEqual({ outcome: { value: command(state) }, state });
});

test("an iterator still ends early in cluster version 3", () => {
  expect(run((state) => resume(state.set.values()), 3).outcome).toEqual({ value: [1] });
});

test("a context that a wrapper has copied keeps the rules of cluster version 3", () => {
  const machine = createReplica(
    defineStateMachine({ name: "a", initial, apply: store(withGetter) }),
  );
  const { index, term, timeMs, random } = new EntryContext(1, 1, 1, 0, false, 3);
  const { result } = machine.apply(encodeValue(undefined), 1, { index, term, timeMs, random });
  expect(decodeOutcome(result)).toHaveProperty("value");
});

test("initial(), migrate and its trial follow the same rule", () => {
  const lossy = () => ({ cart: withGetter });
  expect(() => checkInitialState({ initial: lossy })).toThrow("cannot store state.cart");
  const previous = defineStateMachine({ name: "a", initial: () => ({}), apply() {} });
  const definition = defineStateMachine({ ...previous, version: 2, previous, migrate: lossy });
  const machine = createReplica(definition);
  const { versions } = machine;
  versions.begin(1);
  const trial = machine.prepareTrial(2, new EntryContext(1, 1, 1));
  expect(() => runSteps(trial())).toThrow("cannot migrate to version 2: cannot store state.cart");
  expect(() => versions.migrate(2, false, new EntryContext(1, 1, 1))).toThrow(
    "cannot store state.cart",
  );
  versions.migrate(2, false, new EntryContext(1, 1, 1, 0, false, 3));
  expect(versions.current()).toBe(2);
});
