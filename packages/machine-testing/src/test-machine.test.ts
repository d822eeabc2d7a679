/** Tests that `testMachine` runs a definition as a node does, in virtual time. */
import { defineStateMachine } from "@raftarium/state-machine";
import { describe, expect, expectTypeOf, test } from "vitest";
import { EPOCH_MS } from "./machine.ts";
import { testMachine } from "./test-machine.ts";

const DAY_MS = 86_400_000;

type Command =
  | { readonly type: "subscribe" | "renew"; readonly id: string; readonly everyMs: number }
  | { readonly type: "block"; readonly isBlocked: boolean };

const billing = defineStateMachine({
  name: "billing",
  initial: () => ({ invoices: [] as { id: string; atMs: number }[], isBlocked: false }),
  apply(state, command: Command, { schedule, timeMs }) {
    if (command.type === "block") return void (state.isBlocked = command.isBlocked);
    const { id, everyMs } = command;
    const count = state.invoices.push({ id, atMs: timeMs });
    schedule(id, timeMs + everyMs, { type: "renew", id, everyMs });
    if (state.isBlocked) throw Object.assign(new RangeError("no card"), { code: "CARD" });
    return count;
  },
  query: ({ invoices }, id: string) =>
    invoices.filter((each) => each.id === id).map(({ atMs }) => (atMs - EPOCH_MS) / DAY_MS),
});

const MONTHLY = { type: "subscribe", id: "ann", everyMs: 30 * DAY_MS } as const;

test("one call fires a year of renewals, each at its own time", () => {
  const machine = testMachine(billing);
  expect(machine.propose(MONTHLY)).toBe(1);
  machine.advance(365 * DAY_MS);
  expect(machine.query("ann")).toEqual(Array.from({ length: 13 }, (_, month) => 30 * month));
  expect(machine.timeMs).toBe(EPOCH_MS + 365 * DAY_MS);
  expect(machine.timers()).toMatchObject([
    { key: "ann", atMs: EPOCH_MS + 390 * DAY_MS, command: { type: "renew" }, attempts: 0 },
  ]);
  expect(machine.timers({ prefix: "b" })).toEqual([]);
  expectTypeOf(machine.query("ann")).toEqualTypeOf<number[]>();
  expectTypeOf(machine.timers()[0]!.command).toEqualTypeOf<Command>();
});

test("a result and an answer lose only the cases that name another request", () => {
  const respond = (_state: object, { type }: { type: "user" } | { type: "count" }) =>
    type === "count" ? { type } : ({ type: "notFound" } as { type: "user" } | { type: "notFound" });
  const machine = testMachine(
    defineStateMachine({ name: "users", initial: () => ({}), apply: respond, query: respond }),
  );
  expectTypeOf(machine.propose({ type: "user" }).type).toEqualTypeOf<"user" | "notFound">();
  expectTypeOf(machine.query({ type: "user" }).type).toEqualTypeOf<"user" | "notFound">();
});

test("a rejected command throws a node's error, and changes neither the state nor the timers", () => {
  const machine = testMachine(billing);
  machine.propose({ type: "block", isBlocked: true });
  expect(() => machine.propose(MONTHLY)).toThrow(
    expect.objectContaining({
      name: "RaftError",
      code: "rejected",
      outcome: "failed",
      cause: expect.objectContaining({ name: "RangeError", message: "no card", code: "CARD" }),
    }),
  );
  expect([machine.query("ann"), machine.timers()]).toEqual([[], []]);
});

test("a timer that throws fails the call, at the timer's time", () => {
  const machine = testMachine(billing);
  machine.propose(MONTHLY);
  machine.propose({ type: "block", isBlocked: true });
  expect(() => machine.advance(365 * DAY_MS)).toThrow(/timer "ann" .* RangeError: no card/);
  expect(machine.timeMs).toBe(EPOCH_MS + 30 * DAY_MS);
});

test("an allowed failure is tried again with a node's delays, until it succeeds", () => {
  const machine = testMachine(billing, { allowFailingTimers: true });
  machine.propose(MONTHLY);
  machine.propose({ type: "block", isBlocked: true });
  machine.advance(30 * DAY_MS + 3000);
  expect(machine.timers()).toMatchObject([{ attempts: 3, error: "RangeError: no card" }]);
  machine.propose({ type: "block", isBlocked: false });
  machine.advance(4000);
  expect(machine.query("ann")).toEqual([0, (30 * DAY_MS + 7000) / DAY_MS]);
});

test("a proposal fires the timers that it makes due, and an endless chain of them throws", () => {
  const countdown = defineStateMachine({
    name: "countdown",
    initial: () => ({ left: 0 }),
    apply(state, left: number, { schedule, timeMs }) {
      state.left = left;
      if (left !== 0) schedule("next", timeMs, left - 1);
    },
  });
  const machine = testMachine(countdown);
  machine.propose(5);
  expect(machine.query()).toEqual({ left: 0 });
  expect(() => machine.propose(-1)).toThrow('"next" is still due');
});

test("the start time and the seed determine the clock and the random numbers", () => {
  const dice = defineStateMachine({
    name: "dice",
    initial: () => ({}),
    // oxlint-disable-next-line no-restricted-globals, no-restricted-properties -- They follow the context.
    apply: (_state, _command: null, { random }) => [Date.now(), Math.random(), random.fraction()],
  });
  const roll = (seed: number): number[] => testMachine(dice, { seed, startMs: 2e12 }).propose(null);
  expect(roll(1)).toEqual(roll(1));
  expect(roll(1).map((value, at) => value === roll(2)[at])).toEqual([true, false, false]);
  expect(roll(1)[0]).toBe(2e12);
});

test("a query gets the virtual time, and random numbers that the seed determines", () => {
  const clock = defineStateMachine({
    name: "clock",
    initial: () => ({}),
    apply() {},
    // oxlint-disable-next-line no-restricted-globals, no-restricted-properties -- They are virtual.
    query: () => ({ timeMs: Date.now(), fraction: Math.random() }),
  });
  const machine = testMachine(clock, { startMs: 2e12 });
  const first = machine.query();
  expect(testMachine(clock, { startMs: 2e12 }).query()).toEqual(first);
  expect(machine.query().fraction).not.toBe(first.fraction);
  machine.advance(500);
  expect([first.timeMs, machine.query().timeMs]).toEqual([2e12, 2e12 + 500]);
});

test("an upgrade migrates a copy of the state and the timers", () => {
  const second = defineStateMachine({
    name: "billing",
    version: 2,
    previous: billing,
    initial: () => ({ count: 0 }),
    migrate({ invoices }, { timers, schedule }) {
      for (const { key, atMs } of timers()) schedule(key, atMs, 10);
      return { count: invoices.length };
    },
    apply: (state, add: number) => (state.count += add),
  });
  const machine = testMachine(billing);
  machine.propose(MONTHLY);
  const upgraded = machine.upgrade(second);
  upgraded.advance(30 * DAY_MS);
  expect(upgraded.query().count).toBe(11);
  expect(machine.query("ann")).toEqual([0]);
  expect(() => upgraded.upgrade(billing)).toThrow("expected version 2");
});

test.each<[string, () => unknown]>([
  ["the result of defineStateMachine", () => testMachine({} as never)],
  ["only the options", () => testMachine(billing, { timeMs: 0 } as never)],
  ["startMs, in milliseconds", () => testMachine(billing, { startMs: 1_900_000_000 })],
  ["the milliseconds of advance", () => testMachine(billing).advance(-1)],
  ["cannot propose", () => testMachine(billing).propose((() => {}) as never)],
  ["cannot list the jobs", () => testMachine(billing).jobs("a" as never)],
  ["cannot list the timers", () => testMachine(billing).timers({ limit: -1 })],
  [
    'a release of "billing"',
    () => testMachine(billing).upgrade(defineStateMachine({ ...billing, name: "shop" })),
  ],
])("an invalid argument is refused with '%s'", (message, call) => {
  expect(call).toThrow(message);
});

describe("arguments that would be ignored", () => {
  const mailing = defineStateMachine({
    name: "mailing",
    initial: () => ({ count: 0 }),
    apply(state, _command: { type: string }, { enqueue }) {
      state.count += 1;
      enqueue("a", { type: "mail" });
    },
  });
  const ARGUMENTS: Record<string, unknown[]> = {
    propose: [{ type: "order" }],
    query: [null],
    advance: [1],
    timers: [{}],
    jobs: [{}],
    complete: ["a", { type: "mail" }],
    upgrade: [mailing],
  };

  test("each method refuses an extra argument, and has no effect", () => {
    const machine = testMachine(mailing);
    machine.propose({ type: "order" });
    const members = Object.getOwnPropertyNames(Object.getPrototypeOf(machine));
    expect(members).toEqual(["constructor", "timeMs", ...Object.keys(ARGUMENTS)]);
    for (const [name, args] of Object.entries(ARGUMENTS)) {
      const call = () =>
        Reflect.apply(Reflect.get(machine, name), machine, [...args, { key: "a" }]);
      expect(call, name).toThrow("expected no further argument");
    }
    expect(machine.query()).toEqual({ count: 1 });
  });

  test.each([{ type: "mail" }, 5, AbortSignal.abort()])("%j is no filter and no option", (slip) => {
    const machine = testMachine(mailing);
    const message = /expected (only the )?options/;
    expect(() => machine.timers(slip as never)).toThrow(message);
    expect(() => machine.jobs(slip as never)).toThrow(message);
    expect(() => testMachine(mailing, slip as never)).toThrow(message);
  });
});
