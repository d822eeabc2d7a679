/** Tests that seeds and sequences run the timers of a user's state machine. */
import { expect, test } from "vitest";
import { defineStateMachine, type StateMachineSpec } from "@raftarium/state-machine";
import {
  COMMAND_COUNTER_NAMES,
  generateSequence,
  replaySequence,
  type SimulatedStateMachine,
} from "@raftarium/machine-testing";
import { clusterSequenceOf, simulate } from "@raftarium/simulator";
import { adaptModule } from "./state-machine.ts";
import { firstFailure, reduceFailure } from "./testing/sequences.ts";
import { installVirtualHost } from "./virtual-host.ts";

installVirtualHost();

const YEAR_MS = 365 * 86_400_000;

interface Holds {
  held: Set<number>;
  expiredCount: number;
}
interface Command {
  readonly type: string;
  readonly id: number;
}
type Spec = StateMachineSpec<Holds, Command, void, void, Holds, Holds>;

const holdsFor = (delayMs: number, expiry = "expire"): Spec => ({
  name: "holds",
  initial: () => ({ held: new Set(), expiredCount: 0 }),
  apply(state, { type, id }, { schedule, cancel, timeMs }) {
    if (type === "hold") {
      state.held.add(id);
      schedule(`${id}`, timeMs + delayMs, { type: expiry, id });
    } else if (type === "release") {
      if (state.held.delete(id)) cancel(`${id}`);
    } else if (type === expiry) state.expiredCount += state.held.delete(id) ? 1 : Number.NaN;
    else throw new Error(`unknown type ${type}`);
  },
  generateCommand: (random) => ({
    type: random.pick(["hold", "release"]),
    id: random.integer(1, 4),
  }),
  invariant: ({ expiredCount }) => !Number.isNaN(expiredCount),
});

const adapt = (spec: Spec): SimulatedStateMachine =>
  adaptModule({ default: defineStateMachine(spec) }, "machine.ts");
const inSequence = (machine: SimulatedStateMachine) => (seed: number) =>
  generateSequence(machine, seed, 300, false);
/** Few runs complete an upgrade within five seconds. */
const onCluster = (stateMachine: SimulatedStateMachine) => (seed: number) =>
  clusterSequenceOf({
    seed,
    nodeCount: 3,
    seconds: stateMachine.upgradeFrom ? 20 : 5,
    stateMachine,
  });
const RUNS = [
  ["a sequence", inSequence],
  ["a cluster's run", onCluster],
] as const;

test.each(RUNS)(
  "%s finds a timer that was not canceled, and reduces the failure to it",
  (_, run) => {
    const correct = holdsFor(500);
    const faulty = adapt({
      ...correct,
      apply: (state, command, context) =>
        correct.apply(state, command, {
          ...context,
          random: context.random,
          schedule: context.schedule,
          cancel() {},
        }),
    });
    const failure = firstFailure(run(faulty));
    expect(replaySequence(adapt(correct), failure, false).violation).toBeNull();
    expect(reduceFailure(faulty, failure).steps.map(({ description }) => description)).toEqual([
      expect.stringContaining('"hold"'),
      expect.stringContaining('"release"'),
      expect.stringMatching(/^timer "\d": {type: "expire"/),
    ]);
  },
);

test.each(RUNS)("%s reaches a timer that is due in five years", (_, run) => {
  const machine = adapt({
    ...holdsFor(5 * YEAR_MS),
    invariant: (state) => state.expiredCount === 0,
  });
  expect(firstFailure(run(machine)).violation.explanation).toContain('"expire"');
});

test("a timer that always sets itself again neither stalls a run nor fails it", () => {
  const spec = holdsFor(0);
  const stateMachine = adapt({
    ...spec,
    apply(state, command, context) {
      spec.apply(state, command.type === "tick" ? { type: "release", id: 0 } : command, context);
      context.schedule("tick", context.timeMs + 10, { type: "tick", id: 0 });
    },
  });
  expect(inSequence(stateMachine)(1)).toMatchObject({ violation: null, counts: { commands: 300 } });
  const overrides = { clientCount: 1, restUs: 0, tickUs: 50_000, syncUsMin: 200, syncJitterUs: 0 };
  const options = { seed: 10, nodeCount: 3, seconds: 3, schedule: [], overrides, stateMachine };
  const { violation, faults } = simulate(options);
  expect(violation).toBeNull();
  expect(new Map(faults).get(COMMAND_COUNTER_NAMES.accepted)).toBeGreaterThan(50);
});

function upgrade(from: Spec, migrate?: Spec["migrate"]): SimulatedStateMachine {
  const previous = defineStateMachine(from);
  const next = { ...holdsFor(1e13, "lapse"), version: 2, previous, ...(migrate && { migrate }) };
  return { ...adapt(next), upgradeFrom: adapt(from) };
}

test.each(RUNS)("%s fails if a new version rejects a timer that is still pending", (_, run) => {
  const machine = upgrade(holdsFor(1e13));
  const { explanation, steps } = reduceFailure(machine, firstFailure(run(machine)));
  expect(explanation).toMatch(/rejects the pending timer "\d".*unknown type expire.*migrate/);
  expect(steps.map(({ kind }) => kind)).toEqual(["command", "upgrade"]);
});

test("an upgrade passes if migrate converts the timers, or if the earlier version rejects them too", () => {
  const converting = upgrade(holdsFor(1e13), (state, { timers, schedule }) => {
    for (const { key, atMs, command } of timers())
      schedule(key, atMs, { ...(command as Command), type: "lapse" });
    return state;
  });
  const rejecting = upgrade({
    ...holdsFor(1e13),
    apply: (_state, { id }, { schedule }) => {
      if (id === 0) throw new Error("always rejected");
      schedule("doomed", 1e14, { type: "expire", id: 0 });
    },
  });
  for (const machine of [converting, rejecting])
    for (const seed of [1, 2, 3]) expect(inSequence(machine)(seed).violation).toBeNull();
});

/** Returns holds whose expiry sets a further timer, on which `onReminder` runs. */
function withReminders(onReminder: (state: Holds) => void): Spec {
  const spec = holdsFor(YEAR_MS);
  return {
    ...spec,
    apply(state, command, context) {
      if (command.type === "remind") return onReminder(state);
      spec.apply(state, command, context);
      if (command.type === "expire")
        context.schedule("reminder", context.timeMs + YEAR_MS, { type: "remind", id: 0 });
    },
  };
}

const failingReminders = withReminders(() => {
  throw new Error("no address");
});

test.each(RUNS)("%s fails if a timer that another one sets keeps failing", (_, run) => {
  const machine = adapt(failingReminders);
  const { invariant, explanation, steps } = reduceFailure(machine, firstFailure(run(machine)));
  expect(invariant).toBe("progress");
  expect(explanation).toMatch(/timer "reminder".* keeps failing .*no address.*allowFailingTimers/);
  expect(steps.map(({ description }) => description)).toEqual([expect.stringContaining('"hold"')]);
});

test.each(RUNS)("%s passes if the module allows failing timers", (_, run) => {
  const exports = { default: defineStateMachine(failingReminders), allowFailingTimers: true };
  const machine = adaptModule(exports, "machine.ts");
  for (const seed of [1, 2]) expect(run(machine)(seed)?.violation ?? null).toBeNull();
});

test("a timer that fails only until a later one has fired is no violation", () => {
  const machine = adapt({
    ...holdsFor(0),
    apply(state, { type }, { schedule, timeMs }) {
      if (type === "expire") state.expiredCount += 1;
      else if (type === "wait" && state.expiredCount === 0) throw new Error("too early");
      else if (type !== "wait") {
        schedule("first", timeMs + YEAR_MS, { type: "wait", id: 0 });
        schedule("second", timeMs + 2 * YEAR_MS, { type: "expire", id: 0 });
      }
    },
  });
  expect(generateSequence(machine, 1, 1, false).violation).toBeNull();
});

test("a sequence completes jobs, and reduces a failure to the job that causes it", () => {
  const machine = adapt({
    ...holdsFor(0),
    apply(state, { type, id }, { enqueue }) {
      if (type === "hold") enqueue(`${id}`, { type: "expire", id });
      if (type === "expire") state.expiredCount += 1;
    },
    invariant: ({ expiredCount }) => expiredCount === 0,
  });
  const { steps } = reduceFailure(machine, firstFailure(inSequence(machine)));
  expect(steps.map(({ description }) => description)).toEqual([
    expect.stringContaining('"hold"'),
    expect.stringMatching(/^job "\d": {type: "expire"/),
  ]);
});

test("a sequence tries the outcomes of generateOutcome, and says so if there is none", () => {
  const spec: Parameters<typeof adapt>[0] = {
    ...holdsFor(0),
    apply(state, { type, id }, { enqueue }) {
      if (type === "hold") enqueue(`${id}`, { type: "expire", id });
      if (type === "wait") state.expiredCount += 1;
    },
    invariant: ({ expiredCount }) => expiredCount === 0,
  };
  const { violation, unchecked } = generateSequence(adapt(spec), 1, 50, false);
  expect([violation, Object.keys(unchecked)]).toEqual([
    null,
    [expect.stringContaining("generateOutcome")],
  ]);
  const machine = adapt({
    ...spec,
    generateOutcome: ({ id }, random) => (random.happens(0.2) ? { type: "wait", id } : undefined),
  });
  const { steps } = reduceFailure(machine, firstFailure(inSequence(machine)));
  expect(steps.map(({ description }) => description)).toEqual([
    expect.stringContaining('"hold"'),
    expect.stringMatching(/^job "\d": {type: "wait"/),
  ]);
  const invalid = adapt({ ...spec, generateOutcome: () => ({ id: 1 }) as never });
  expect(() => generateSequence(invalid, 1, 50, false)).toThrow(
    /generateOutcome fails .* its type/,
  );
});

test("an invariant sees the timers and the jobs", () => {
  const adaptForgetting = (forgottenId: number) =>
    adapt({
      ...holdsFor(0),
      apply(_state, { type, id }, { enqueue, schedule, cancel }) {
        if (type === "expire") cancel(`timer ${id}`);
        if (type !== "hold") return;
        schedule(`timer ${id}`, Number.MAX_SAFE_INTEGER, { type: "wait", id });
        if (id !== forgottenId) enqueue(`job ${id}`, { type: "expire", id });
      },
      invariant: (_state, { timers, jobs }) => timers().length === jobs({ prefix: "job" }).length,
    });
  const findViolation = (id: number) =>
    generateSequence(adaptForgetting(id), 1, 100, false).violation;
  expect([findViolation(-1), findViolation(1)?.invariant]).toEqual([null, "application invariant"]);
});

test("a sequence fails if a job that is still pending at its end has a command that throws", () => {
  const machine = adapt({
    ...holdsFor(0),
    apply(_state, { type, id }, { enqueue }) {
      if (type === "expire") throw new Error("no such hold");
      enqueue(`${id}`, { type: "expire", id });
    },
  });
  expect(generateSequence(machine, 1, 1, false).violation?.explanation).toContain("no such hold");
});

test("a timer that is still pending at the end of a sequence is not tried before its time", () => {
  const machine = adapt({
    ...holdsFor(0),
    apply(_state, { type, id }, { schedule, timeMs }) {
      if (type !== "expire")
        schedule("a", timeMs + YEAR_MS, { type: "expire", id: timeMs + YEAR_MS });
      else if (timeMs < id) throw new Error("too early");
    },
  });
  expect(generateSequence(machine, 1, 1, false).violation).toBeNull();
});
