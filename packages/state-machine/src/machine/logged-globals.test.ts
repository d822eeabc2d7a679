import { randomUUID } from "node:crypto";
import { afterEach, expect, test, vi } from "vitest";
import { EntryContext, runSteps, type ApplyContext, type StateMachine } from "@raftarium/node";
import { createReplica } from "./defined-replica.ts";
import { decodeValue, defineStateMachine, encodeValue, readStateMachineModule } from "../index.ts";
import { checkInitialState, listInitialFields } from "./initial-state.ts";

const TIME_MS = 1_234_567_890_123;
const NO_COMMAND = encodeValue(undefined);
const contextAt = (index: number, clusterVersion?: number): EntryContext =>
  new EntryContext(index, 1, TIME_MS, 7, false, clusterVersion);

/** Runs `read` as a wrapped definition's command, which every replica runs. */
function evaluate(read: (context: ApplyContext) => unknown, context = contextAt(5)): unknown {
  context.isByteLevel = true;
  const machine = createReplica(
    defineStateMachine({
      name: "globals",
      initial: () => ({}),
      apply: (_state, _command, given) => read(given),
    }),
  );
  return decodeValue(machine.apply(NO_COMMAND, context.index, context).result);
}

afterEach(() => void vi.useRealTimers());

test("Date gives the entry's time, and is otherwise unchanged", () => {
  const earlier = new Date(3);
  const date = new Date(TIME_MS);
  expect(evaluate(() => [Date.now(), new Date(), Date()])).toEqual([TIME_MS, date, String(date)]);
  expect(evaluate(() => [new Date(5), Date.UTC(1970), Date.name])).toEqual([
    new Date(5),
    0,
    "Date",
  ]);
  expect(
    evaluate(() =>
      [earlier, new Date()].map((each) => each.constructor === Date && each instanceof Date),
    ),
  ).toEqual([true, true]);
});

test("Temporal.Now gives the entry's time", ({ skip }) => {
  skip(!("Temporal" in globalThis), "Temporal needs Node.js 26");
  type Api = { Now: { instant(): { epochMilliseconds: number } } };
  const temporal = Reflect.get(globalThis, "Temporal") as Api;
  expect(evaluate(() => temporal.Now.instant().epochMilliseconds)).toBe(TIME_MS);
  expect(temporal.Now.instant().epochMilliseconds).toBeGreaterThan(TIME_MS);
});

test("Math.random has its own stream for each entry, which no release may change", () => {
  const fraction = evaluate(({ random }) => random.fraction());
  const numbers = evaluate(({ random }) => [Math.random(), Math.random(), random.fraction()]);
  expect(numbers).toMatchInlineSnapshot(`
    [
      0.9421909261428958,
      0.30377742448667533,
      0.26784947301457507,
    ]
  `);
  expect((numbers as number[]).indexOf(fraction as number)).toBe(2);
  expect(numbers).not.toContain(evaluate(() => Math.random(), contextAt(6)));
});

test("an entry of cluster version 3 gets the host's clock and random numbers", () => {
  const [date, random] = [Date, Math.random];
  expect(evaluate(() => Date === date && Math.random === random, contextAt(5, 3))).toBe(true);
});

test("the host gets its globals back, even its fake ones and after a command that throws", () => {
  vi.useFakeTimers({ now: 99, toFake: ["Date"] });
  const before = [Date, Math.random, new Date().constructor];
  let saved = Date.now;
  expect(evaluate(() => new Date())).toEqual(new Date(TIME_MS));
  const context = Object.assign(contextAt(5), { isByteLevel: true });
  const apply = (): never => {
    saved = Date.now;
    throw new Error("no");
  };
  createReplica(defineStateMachine({ name: "a", initial: () => ({}), apply })).apply(
    NO_COMMAND,
    5,
    context,
  );
  expect([Date, Math.random, new Date().constructor]).toEqual(before);
  expect(saved()).toBeGreaterThan(TIME_MS);
});

test("a global that the host has made read-only stays as it is, and the others are replaced", () => {
  const { random } = Math;
  Object.defineProperty(Math, "random", { writable: false });
  try {
    const read = () => [Math.random === random, Date.now(), new Date().constructor === Date];
    expect(evaluate(read)).toEqual([true, TIME_MS, true]);
    expect(Date.now()).toBeGreaterThan(TIME_MS);
  } finally {
    Object.defineProperty(Math, "random", { writable: true });
  }
});

test("migrate and its trial get the entry's time and random numbers", () => {
  const previous = defineStateMachine({ name: "a", initial: () => ({}), apply() {} });
  const migrate = () => ({ at: Date.now(), id: Math.random() });
  const definition = defineStateMachine({ ...previous, version: 2, previous, migrate });
  const machine = createReplica(definition);
  machine.versions.begin(1);
  const trial = machine.prepareTrial(2, contextAt(5));
  expect(runSteps(trial())).toBe(runSteps(trial()));
  machine.versions.migrate(2, false, contextAt(5));
  expect(machine.copyState()).toEqual({ at: TIME_MS, id: evaluate(() => Math.random()) });
});

const SavedDate = Date;
/** Copies as rfdc does, which looks a date's constructor up in a table that it has built at load time. */
const copyDate = (date: Date): object => (date.constructor === SavedDate ? new Date(date) : {});
/** Copies as lodash and date-fns do. */
const cloneDate = (date: Date): Date => new (date.constructor as DateConstructor)(+date);

test.for<[string, (at: Date) => unknown, boolean]>([
  ["recognizes a date by a saved constructor", copyDate, false],
  ["does so and calls Date.now", (at) => [copyDate(at), Date.now()], false],
  ["does so and calls new Date()", (at) => [copyDate(at), new Date()], false],
  ["does so and calls Date()", (at) => [copyDate(at), Date()], false],
  [
    "copies through the constructor and calls new Date()",
    (at) => [cloneDate(at), new Date()],
    true,
  ],
  ["compares with the global constructor", (at) => at.constructor === Date, true],
  ["calls new Date()", () => new Date(), true],
  ["calls Date()", () => Date(), true],
])("the trial of a migration that %s has the right verdict", ([, convert, passes]) => {
  const initial = (): { at: unknown } => ({ at: new Date(5) });
  const previous = defineStateMachine({ name: "a", initial, apply() {} });
  const migrate = ({ at }: { at: unknown }) => ({ at: convert(at as Date) });
  const definition = defineStateMachine({ ...previous, version: 2, previous, migrate });
  const machine = createReplica(definition);
  machine.versions.begin(1);
  const { now } = Date;
  const trial = machine.prepareTrial(2, contextAt(5));
  expect(runSteps(trial()) === runSteps(trial())).toBe(passes);
  expect([Date, Date.now, new Date().constructor]).toEqual([SavedDate, now, SavedDate]);
});

test("a byte-level machine gets them too, but not between the steps of a command", () => {
  const applied = (value: unknown) => ({ result: encodeValue(value), changes: [] });
  const others = ["query", "snapshot", "restore", "describe", "rows"].map((name) => [
    name,
    vi.fn(),
  ]);
  const create = (): Partial<StateMachine> => ({
    ...(Object.fromEntries(others) as object),
    apply: () => applied(Date.now()),
    *applyInSteps() {
      const first = Math.random();
      yield;
      return applied([first, Math.random()]);
    },
  });
  const machine = readStateMachineModule({ default: create }, "machine.js").create({
    id: 1,
    dataDir: "/data",
  });
  expect(decodeValue(machine.apply(NO_COMMAND, 5, contextAt(5)).result)).toBe(TIME_MS);
  const steps = machine.applyInSteps!(NO_COMMAND, 5, contextAt(5))!;
  steps.next();
  expect(Date.now()).toBeGreaterThan(TIME_MS);
  expect(decodeValue(runSteps(steps).result)).toEqual(
    evaluate(() => [Math.random(), Math.random()]),
  );
});

test.each<[string, () => unknown]>([
  ["the time", () => Date.now()],
  ["the year", () => new Date().getUTCFullYear()],
  ["the day of the week", () => new Date().getUTCDay()],
  ["Math.random", () => Math.random()],
  ["a coin toss", () => Math.random() < 0.5],
  ["a UUID", () => randomUUID()],
])("an initial state that depends on %s is refused", (_, valueOf) => {
  const initial = () => ({ meta: { value: valueOf() } });
  expect(() => checkInitialState({ initial })).toThrow("state.meta.value depends on the clock");
});

test("the refusal of an initial state that cannot be stored names initial()", () => {
  const initial = () => ({ bytes: Object.assign([], { extra: 1 }) });
  expect(() => checkInitialState({ initial })).toThrow("initial(): cannot store state.bytes");
});

test("the fields of an initial state include nested ones, but none that vary by themselves", () => {
  const initial = () => ({ stats: { orders: 0 }, days: { [Date.now()]: 0 }, list: [{ a: 1 }] });
  expect(listInitialFields({ initial })).toEqual(["days", "list", "stats", "stats.orders"]);
});
