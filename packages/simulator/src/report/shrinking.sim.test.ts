/** Tests replaying fault schedules and shrinking failing runs. */
import { expect, test } from "vitest";
import { describeFault } from "../fuzz/fault-actions.ts";
import { shrink } from "./shrinking.ts";
import { simulate } from "../fuzz/simulation.ts";
import type { SimulationOptions } from "../fuzz/simulation.ts";
import { acknowledgeEarly } from "../testing/early-ack-storage.ts";

test("replaying the injected faults as a schedule reproduces the trace hash", () => {
  let faults = 0;
  let changedRuns = 0;
  for (let seed = 1; seed <= 6; seed += 1) {
    const options: SimulationOptions = { seed, nodeCount: 5, seconds: 8 };
    const original = simulate(options);
    // Some seeds inject no faults.
    if (original.schedule.length === 0) continue;
    faults += original.schedule.length;
    const replayed = simulate({ ...options, schedule: original.schedule });
    expect(replayed.traceHash).toBe(original.traceHash);
    const none = simulate({ ...options, schedule: [] });
    // A fault may have no effect, such as a disk trap whose operation the node never performs.
    if (none.traceHash !== original.traceHash) changedRuns += 1;
    expect(none.violation).toBeNull();
  }
  expect(faults).toBeGreaterThan(20);
  expect(changedRuns).toBeGreaterThan(2);
});

test.each([
  [24, "runsLedger"],
  [102, "runsStatefulSet"],
  [10, "runsApiScripts"],
])("shrinking seed %i keeps its scenario, %s", (seed, scenario) => {
  // A node throws at its first observation, so every attempt fails in the same way.
  const onObservation = ({ nodeId }: { nodeId: number }): void => {
    if (nodeId > 0) throw new Error("planted");
  };
  const { options, result } = shrink({ seed, nodeCount: 3, seconds: 1, onObservation })!;
  expect(options.overrides).toBeDefined();
  expect(result.swarm).toEqual(simulate({ ...options, [scenario]: true }).swarm);
});

test("shrinking reduces a failure to a minimal set of faults", () => {
  const options: SimulationOptions = {
    seed: 2,
    nodeCount: 5,
    seconds: 4,
    checksCauses: false,
    sabotage: { wrapStorage: acknowledgeEarly },
  };
  let failing = options;
  while (simulate(failing).violation === null) failing = { ...failing, seed: failing.seed + 1 };
  const before = simulate(failing);
  const shrunk = shrink(failing)!;
  expect(shrunk.result.violation?.invariant).toBe(before.violation?.invariant);
  expect(simulate(shrunk.options).violation).toEqual(shrunk.result.violation);
  expect(shrunk.isOverBudget).toBe(false);
  const cutShort = shrink(failing, undefined, before.eventCount + 1);
  expect(cutShort).toMatchObject({ isOverBudget: true, isSmallest: false, runCount: 2 });
  const schedule = shrunk.options.schedule!;
  expect(schedule.length, schedule.map(describeFault).join()).toBeLessThan(4);
  expect(before.schedule.length).toBeGreaterThan(schedule.length);
  for (const needed of schedule) {
    const rest = schedule.filter((fault) => fault !== needed);
    const without = simulate({ ...shrunk.options, schedule: rest });
    expect(without.violation?.invariant, describeFault(needed)).not.toBe(
      before.violation?.invariant,
    );
  }
});

test("shrink returns null for a run without a violation", () => {
  expect(shrink({ seed: 1, nodeCount: 3, seconds: 2 })).toBeNull();
});
