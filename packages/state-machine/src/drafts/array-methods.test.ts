/** Tests that the fast paths of arrays behave like plain arrays, and like the built-in methods on a draft. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeOutcome, defineStateMachine, encodeValue } from "../index.ts";
import { FAST_LENGTH_MIN } from "./array-draft.ts";
import { createReplica } from "../machine/defined-replica.ts";

type List = unknown[];
type Method = (...args: unknown[]) => unknown;
type Call = (list: List, name: keyof List, ...args: unknown[]) => unknown;
type Operation = (list: List, call: Call, a: number, b: number) => unknown;

const callOwn: Call = (list, name, ...args) => (list[name] as Method).apply(list, args);
/** Calls a method as Raftarium 0.7.0 does, through the traps. */
const callBuiltIn: Call = (list, name, ...args) =>
  (Array.prototype[name] as Method).apply(list, args);

const listOf = (length: number): List =>
  Array.from({ length }, (_, id) => [{ id }, id, new Date(id), { id }, undefined][id % 5]);

function replicaOf(initial: List) {
  let work: (list: List) => unknown;
  const spec = { name: "list", initial: () => initial, apply: (list: List) => work(list) };
  const machine = createReplica(defineStateMachine(spec));
  return {
    apply(command: typeof work) {
      work = command;
      const { result, checksum } = machine.apply(encodeValue(null), 1);
      return { outcome: decodeOutcome(result), checksum };
    },
    snapshot: () => Buffer.concat([...machine.snapshot()]).toString(),
  };
}

const UNUSUAL_NUMBERS = [undefined, null, Number.NaN, Infinity, -Infinity, -0.5, 1.9, "2", true];
const unusual = (at: number) => UNUSUAL_NUMBERS.at(at % UNUSUAL_NUMBERS.length);

const CHANGES: Operation[] = [
  (list, call, a, b) => call(list, "splice", a, b % 4),
  (list, call, a, b) => call(list, "splice", a, b % 4, { id: a }, list.at(b)),
  (list, call, a, b) => call(list, "splice", ...[unusual(a), unusual(b), b].slice(0, (a + b) & 3)),
  (list, call, a) => call(list, "splice", { valueOf: () => (list.push(a), a) }, 1),
  (list, call, a) => call(list, "unshift", ...listOf(a & 3)),
  (list, _, a) => list.push(...listOf(a & 7)),
  (list) => list.shift(),
  (list) => list.pop(),
  (list, _, a, b) => (list[Math.min(Math.abs(a), list.length)] = list.at(b)),
  (list, _, a, b) => {
    const item = list.at(a);
    return item instanceof Date
      ? item.setTime(b)
      : typeof item === "object" && Object.assign(item!, { b });
  },
];

const change: Operation = (list, call, a, b) => CHANGES.at(b % CHANGES.length)!(list, call, b, a);

const SCANS: Operation[] = [
  ...(["find", "findIndex", "filter"] as const).map((name): Operation => (list, call, a, b) => {
    const seen: unknown[] = [];
    function visit(this: unknown, item: unknown, index: number, array: List): boolean {
      seen.push(this, item, index, array === list);
      if (index === Math.abs(a)) change(list, call, a, b);
      return index % 20 === b;
    }
    return [call(list, name, visit, "receiver"), seen];
  }),
  (list, call, a, b) => {
    const seen: unknown[] = [];
    const iterator = call(list, Symbol.iterator) as IterableIterator<unknown>;
    for (const item of iterator) if (seen.push(item) === a) change(list, call, a, b);
    return [seen, list.push(a), iterator.next()];
  },
  (list, _, a) => list.splice.call(listOf(5), a, 1),
];

/** A plain array would accept these values and keep these holes. */
const DRAFT_ONLY: Operation[] = [
  (list, call, a, b) => void call(list, "splice", a, b & 3, Symbol("a"), /b/),
  (list, call) => call(list, "unshift", new WeakMap()),
  (list, _, a) => void (list[Math.abs(a)] = () => {}),
  (list, _, a) => (list.length = Math.max(0, list.length + (a % 4))),
];

function scenariosOf(operations: Operation[]) {
  const number = fc.integer({ min: -25, max: 25 });
  const steps = fc.array(fc.tuple(fc.constantFrom(...operations), number, number));
  return fc.tuple(fc.constantFrom(FAST_LENGTH_MIN + 4, 150), fc.array(steps, { maxLength: 4 }));
}

const commandOf = (steps: [Operation, number, number][], call: Call) => (list: List) =>
  steps.map(([operation, a, b]) =>
    Buffer.from(encodeValue(operation(list, call, a, b))).toString(),
  );

test("a long array behaves like a plain one, and a command that throws leaves it unchanged", async () => {
  const property = fc.property(scenariosOf([...CHANGES, ...SCANS]), ([length, commands]) => {
    const [replica, plain] = [replicaOf(listOf(length)), listOf(length)];
    for (const steps of commands) {
      const command = commandOf(steps, callOwn);
      const { outcome } = replica.apply((list) => {
        command(list);
        throw new Error("roll back");
      });
      expect(outcome).toHaveProperty("rejection.message", "roll back");
      expect(replica.apply(command).outcome).toEqual({ value: command(plain) });
      expect(replica.snapshot()).toBe(replicaOf(plain).snapshot());
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

test("the fast paths cause the same rejections and checksums as the built-in methods", async () => {
  const property = fc.property(scenariosOf([...CHANGES, ...DRAFT_ONLY]), ([length, commands]) => {
    const [fast, builtIn] = [callOwn, callBuiltIn].map((call) => {
      const replica = replicaOf(listOf(length));
      return [commands.map((steps) => replica.apply(commandOf(steps, call))), replica.snapshot()];
    });
    expect(fast).toEqual(builtIn);
  });
  await fc.assert(property, { numRuns: 200 });
});

test.each<[string, (list: List) => unknown]>([
  ["got a symbol", (list) => void ((list[5] = Symbol("a")), (list[2] = /b/))],
  ["got a symbol", (list) => void ((list[2] = Symbol("a")), list.unshift(/b/))],
  ["undefined is not a function", (list) => callOwn(list, "find")],
  ["Cannot convert a BigInt", (list) => callOwn(list, "splice", 1n)],
])("a rejection says %j, as in Raftarium 0.7.0: %#", (message, command) => {
  const { outcome } = replicaOf(listOf(FAST_LENGTH_MIN)).apply(command);
  expect(outcome).toHaveProperty("rejection.message", expect.stringContaining(message));
});

test("a view from an earlier command is not copied if this command has moved its item", () => {
  const replica = replicaOf(listOf(FAST_LENGTH_MIN));
  let kept: unknown;
  replica.apply((list) => (kept = list[0]));
  replica.apply((list) => list.unshift(kept));
  expect(replica.apply((list) => list[0] === list[1]).outcome).toEqual({ value: true });
});

test("a fast path has one identity, and the text of its built-in method", () => {
  const { outcome } = replicaOf(listOf(FAST_LENGTH_MIN)).apply((list) => {
    const [first, second] = [Reflect.get(list, "find"), Reflect.get(list, "find")];
    return [first === second, String(first)];
  });
  expect(outcome).toEqual({ value: [true, "function find() { [native code] }"] });
});

test("only a long array is scanned by a fast path", () => {
  const stackOf = (length: number) =>
    replicaOf(listOf(length)).apply((list) => {
      let stack: string | undefined;
      list.find(() => (stack = new Error().stack));
      return stack;
    }).outcome;
  expect(stackOf(FAST_LENGTH_MIN)).toEqual({ value: expect.stringContaining("array-methods.ts") });
  expect(stackOf(FAST_LENGTH_MIN - 1)).toEqual({
    value: expect.not.stringContaining("array-methods.ts"),
  });
});
