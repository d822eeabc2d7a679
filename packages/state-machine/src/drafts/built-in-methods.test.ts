/** Compares each method that this Node.js has for Maps, Sets, arrays and iterators with that of a draft. */
import { describe, expect, test } from "vitest";
import { CLUSTER_VERSION, EntryContext, runSteps } from "@raftarium/node";
import type { EffectsJson } from "../effects/format.ts";
import { decodeAnswer } from "../machine/answers.ts";
import { defineStateMachine } from "../machine/define.ts";
import { createReplica } from "../machine/defined-replica.ts";
import { decodeOutcome, encodeValue } from "../values/encoding.ts";
import { FAST_LENGTH_MIN } from "./array-draft.ts";

type Key = string | symbol;
/** The argument lists with which a method is called. */
type Calls = (collection: object) => unknown[][];
type Work = (collection: object) => unknown;

const NO_COMMAND = encodeValue(undefined);
const record = (id: number): { id: number } => ({ id });
const idOf = (value: unknown): number => Number((value as { id?: number })?.id ?? value) || 0;
const isOdd = (value: unknown): boolean => idOf(value) % 2 === 1;
const fail = (): never => {
  throw new RangeError("the callback has failed");
};

function call(receiver: unknown, key: Key, ...args: unknown[]): unknown {
  return Reflect.apply(Reflect.get(receiver as object, key) as () => unknown, receiver, args);
}

const keysOf = (collection: object): unknown[] => [...(call(collection, "keys") as unknown[])];

function add(collection: object, id: number): void {
  if (collection instanceof Map) collection.set(id, record(id));
  else call(collection, Array.isArray(collection) ? "push" : "add", id);
}

function replaceFirst(collection: object, id: number): void {
  if (Array.isArray(collection)) collection.shift();
  else call(collection, "delete", keysOf(collection)[0]);
  add(collection, id);
}

/** Changes every record that a value contains, which reaches the state unless the record is a copy. */
function touch(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  if ("id" in value) (value as { id: number }).id += 100;
  else if (Symbol.iterator in value) for (const item of value as Iterable<unknown>) touch(item);
}

const none: Calls = () => [[]];
const keys: Calls = (collection) =>
  [...keysOf(collection).slice(0, 4), "absent", record(1), -0, NaN, undefined].map((key) => [key]);
const withKeys =
  (...values: (() => unknown)[]): Calls =>
  (collection) =>
    keys(collection).flatMap(([key]) => values.map((create) => [key, create()]));
const items: Calls = (array) => [[(array as unknown[])[1]], [(array as unknown[])[2], -1], [NaN]];
const positions: Calls = () => [[], [0], [1, 3], [-2], [2, -1], [99], ["1", NaN]];
const insertions: Calls = () => [[], [record(7)], [8, [record(9)]]];
const splices: Calls = () => [[], [1], [1, 1], [-2, 1, record(7), 8], [99, 0, 7], [record(1), 1]];
const orders: Calls = () => [
  [],
  [(left: unknown, right: unknown) => idOf(right) - idOf(left)],
  [1],
];
const sets: Calls = (set) => [[set], [new Set([3, 7])], [new Set(keysOf(set))], [new Map()], [[]]];
const callbacks: Calls = (collection) => {
  let count = 0;
  const change = (): void => {
    count += 1;
    if (count === 2) replaceFirst(collection, 7);
  };
  const visit = function (this: unknown, value: unknown, key: unknown, given: unknown): unknown[] {
    seen.push([idOf(value), typeof key === "object" ? idOf(key) : key, given === collection, this]);
    return [value];
  };
  return [[isOdd], [() => false], [visit, "receiver"], [touch], [change], [fail], ["no function"]];
};
const reducers: Calls = () => {
  const sum = (total: unknown, item: unknown): number => 2 * idOf(total) + idOf(item);
  return [[sum], [sum, 1], [fail, 1], []];
};
/** The arguments that the callbacks of the current call have received. */
let seen: unknown[] = [];

const each = (names: string, calls: Calls): Record<string, Calls> =>
  Object.fromEntries(names.split(" ").map((name) => [name, calls]));
const ITERABLE: Record<Key, Calls> = {
  ...each("keys values entries", none),
  [Symbol.iterator]: none,
};
const COLLECTION: Record<Key, Calls> = {
  ...ITERABLE,
  ...each("has delete", keys),
  clear: none,
  forEach: callbacks,
};

const MAP: Record<Key, Calls> = {
  ...COLLECTION,
  get: keys,
  ...each(
    "set getOrInsert",
    withKeys(
      () => record(7),
      () => "text",
      () => undefined,
    ),
  ),
  getOrInsertComputed: (map) =>
    withKeys(
      () => (key: unknown) => [key, record(7)],
      () => (key: unknown) => [call(map, "set", key, "overwritten") === map],
      () => () => call(map, "clear"),
      () => fail,
      () => "no function",
    )(map),
};
const SET: Record<Key, Calls> = {
  ...COLLECTION,
  add: keys,
  ...each("union intersection difference symmetricDifference", sets),
  ...each("isSubsetOf isSupersetOf isDisjointFrom", sets),
};
const ARRAY: Record<Key, Calls> = {
  ...ITERABLE,
  ...each("pop shift reverse toReversed flat join toString toLocaleString", none),
  ...each("find findIndex findLast findLastIndex forEach filter flatMap every some", callbacks),
  ...each("at slice copyWithin with fill", positions),
  ...each("includes indexOf lastIndexOf", items),
  ...each("concat push unshift", insertions),
  ...each("splice toSpliced", splices),
  ...each("sort toSorted", orders),
  ...each("reduce reduceRight", reducers),
  map: callbacks,
};
const ITERATOR: Record<Key, Calls> = {
  ...each("next toArray", none),
  ...each("forEach some every find map filter flatMap", callbacks),
  ...each("take drop", () => [[0], [2], [-1]]),
  reduce: reducers,
  [Symbol.iterator]: none,
  [Symbol.dispose]: none,
};

/** Lists the methods of an object, including those that it inherits from anything but `Object`. */
function listMethods(object: object): Key[] {
  if (object === Object.prototype) return [];
  const own = Reflect.ownKeys(object).filter(
    (key) => typeof Object.getOwnPropertyDescriptor(object, key)!.value === "function",
  );
  const all = new Set([...own, ...listMethods(Object.getPrototypeOf(object) as object)]);
  return [...all].filter((key) => key !== "constructor");
}

/** Returns what the work returns or throws, and what it shows to its callbacks. */
function observe(collection: object, work: Work): unknown {
  seen = [];
  try {
    let value = work(collection);
    if (value === collection) value = "the receiver";
    const tag = Object.prototype.toString.call(value);
    if (typeof (value as Iterator<unknown>)?.next === "function") value = [...(value as unknown[])];
    touch(value);
    const size: unknown = Reflect.get(collection, "size");
    return { value, tag, seen, size, items: [...(collection as unknown[])] };
  } catch (error) {
    return { error: (error as Error).name, seen };
  }
}

/** Reads an iterator that a helper has returned, or the result of `next`. */
function readOutcome(outcome: unknown): unknown {
  const { next, done, value } = Object(outcome) as Record<string, unknown>;
  if (next !== undefined) return [...(outcome as unknown[])];
  return done === undefined ? outcome : [done, value];
}

/** Keeps the order of Maps and Sets, which `toEqual` ignores. */
const toText = (value: unknown): string => Buffer.from(encodeValue(value)).toString();

/** Runs the work as a query and as a command, and applies the command's effects to a follower. */
function expectPlainBehavior(initial: () => object, work: Work, label: string): void {
  const plain = initial();
  const [value, state] = [toText(observe(plain, work)), toText(plain)];
  const run = (draft: object): unknown => observe(draft, work);
  const definition = defineStateMachine({ name: "a", initial, apply: run, query: run });
  const [leader, follower] = [createReplica(definition), createReplica(definition)];
  const answer = runSteps(decodeAnswer(runSteps(leader.queryInSteps!(NO_COMMAND)!)));
  const { result, effects } = leader.apply(NO_COMMAND, 1, new EntryContext(1, 1, 1));
  follower.applyEffects(JSON.parse(effects!) as EffectsJson);
  const found = [answer, Object.values(decodeOutcome(result))[0]];
  expect([...found, leader.copyState(), follower.copyState()].map(toText), label).toEqual([
    value,
    value,
    state,
    state,
  ]);
}

const mixed = (length: number): unknown[] =>
  Array.from({ length }, (_, at) => (at % 3 === 1 ? record(at) : at + 1));

describe.for<[string, () => object, Record<Key, Calls>]>([
  ["a Map", () => new Map(["a", ...mixed(4)].map((key, at) => [key, record(at)])), MAP],
  ["an empty Map", () => new Map(), MAP],
  ["a Set", () => new Set(mixed(5)), SET],
  ["an empty Set", () => new Set(), SET],
  ["a short array", () => mixed(5), ARRAY],
  ["a long array", () => mixed(FAST_LENGTH_MIN + 2), ARRAY],
])("%s in the state", ([, initial, methods]) => {
  function compare(
    calls: Calls | undefined,
    use: (collection: object, args: unknown[]) => unknown,
  ) {
    expect(calls, "the arguments with which this test compares the method").toBeDefined();
    for (const at of calls!(initial()).keys()) {
      const work: Work = (collection) => use(collection, calls!(collection)[at]!);
      expectPlainBehavior(initial, work, `argument list ${at}`);
      const afterChanges: Work = (collection) => {
        replaceFirst(collection, 6);
        return use(collection, calls!(collection)[at] ?? []);
      };
      expectPlainBehavior(initial, afterChanges, `argument list ${at}, after changes`);
    }
  }

  test.for(listMethods(initial()))("has the plain method %s", (key) => {
    compare(methods[key], (collection, args) => call(collection, key, ...args));
  });

  test.for(listMethods(call(initial(), "keys") as object))(
    "has iterators with the plain method %s, which continue after it",
    (key) => {
      for (const source of Reflect.ownKeys(ITERABLE))
        compare(ITERATOR[key], (collection, args) => {
          const iterator = call(collection, source) as IterableIterator<unknown>;
          const value = call(iterator, key, ...args);
          const first = value === iterator ? "the receiver" : readOutcome(value);
          add(collection, 8);
          return [first, ...iterator];
        });
    },
  );
});

test.for<[string, EntryContext]>([
  ["an earlier entry", new EntryContext(1, 1, 1, 0, false, CLUSTER_VERSION.deterministicGlobals)],
  ["a wrapped definition", Object.assign(new EntryContext(1, 1, 1), { isByteLevel: true })],
])("%s is replayed as its release has applied it", ([, context]) => {
  const apply = (state: object): unknown[] => [
    observe(state, (map) => call(map, "getOrInsert", 1, 2)),
    observe(state, (map) => call(map, "getOrInsertComputed", 1, () => 2)),
    observe(state, (map) => call(call(map, "get", "set"), "forEach")),
    observe(state, (map) => call(map, "keys")),
    observe(state, (map) => call(call(call(map, "get", "set"), "add", -0), "values")),
  ];
  const replica = createReplica(
    defineStateMachine({ name: "a", initial: () => new Map([["set", new Set()]]), apply }),
  );
  expect(decodeOutcome(replica.apply(NO_COMMAND, 1, context).result)).toMatchObject({
    value: [
      { error: "TypeError" },
      { error: "TypeError" },
      { value: undefined },
      { tag: "[object Iterator]" },
      { value: [-0] },
    ],
  });
});
