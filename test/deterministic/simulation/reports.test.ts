/** Tests how the failure of a run is shrunk, explained and observed. */
import { INVARIANTS } from "@raftarium/checker";
import { invariantName } from "@raftarium/narration";
import { createFold } from "@raftarium/observer";
import { describeFault, type SimulationOptions } from "@raftarium/simulator";
import { expect, test } from "vitest";
import { loadMutant } from "../../../tools/mutants/load.ts";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";

const { explain, observeRun, shrink, simulate } = await loadMutant(
  MUTANTS.find(({ bug }) => bug === "the WAL is reported as durable without an fsync")!,
);

/** Without the checks of causes, only a fault exposes the bug. */
function findFailure(firstSeed: number): SimulationOptions {
  const options = { seed: firstSeed, nodeCount: 5, seconds: 4, checksCauses: false };
  while (simulate(options).violation === null) options.seed += 1;
  return options;
}

test("the trace of a failure shows the settings, faults, node events and violated invariant", () => {
  const { options, result } = shrink(findFailure(1))!;
  const { invariant, explanation, nodeIds } = result.violation!;
  const trace = explain(options);
  expect(trace).toMatch(new RegExp(`^Seed ${options.seed}, 4 s, with a fixed fault schedule`));
  expect(trace).toContain(`\n${options.nodeCount} nodes whose clocks tick every `);
  // Each fault appears twice: in the list that precedes the event trace, and in the trace itself.
  expect(options.schedule!.length).toBeGreaterThan(0);
  for (const fault of options.schedule!) {
    const moment = (fault.atUs / 1_000_000).toFixed(6);
    expect(trace).toContain(`\n${moment.padStart(10)}  ${describeFault(fault)}`);
    expect(trace).toContain(`\n${moment.padStart(10)}  SIM     ${describeFault(fault)}\n`);
  }
  const at = (result.simulatedUs / 1_000_000).toFixed(6);
  const sentence = explanation.charAt(0).toUpperCase() + explanation.slice(1);
  expect(trace).toContain(
    `\nVIOLATION at ${at} s: ${invariantName(invariant)}.\nInvariant:     ${INVARIANTS[invariant]}\n` +
      `What happened: ${sentence}`,
  );
  // Every node involved in the violation appears in the trace and in the final summary.
  for (const nodeId of nodeIds) {
    expect(trace).toContain(`  node ${nodeId}  `);
    expect(trace).toMatch(new RegExp(`\\nnode ${nodeId}: .* of term \\d+, last index \\d+, `));
  }
});

test("shrinking reduces a failure to a minimal set of faults", () => {
  const failing = findFailure(2);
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

test("an observed run has the same trace hash as an unobserved one, and emits its violation", () => {
  const options = {
    seed: 1,
    nodeCount: 3,
    seconds: 10,
    overrides: {
      faults: [
        { kind: "partition", intervalUs: 200_000, durationUs: 50_000 } as const,
        { kind: "crash all", intervalUs: 1_500_000, durationUs: 50_000 } as const,
      ],
      syncUsMin: 30_000,
    },
    checksCauses: false,
  };
  // A run that fails before it commits much has too few observations to compare.
  const failsLate = ({ violation, committedCount }: ReturnType<typeof simulate>): boolean =>
    violation !== null && committedCount > 5;
  while (!failsLate(simulate(options))) options.seed += 1;
  const fold = createFold();
  let cuts = 0;
  const observed = observeRun(options, (observation) => {
    fold.apply(observation);
    if (observation.body.kind === "links-changed") cuts += 1;
  });
  expect(observed.traceHash).toBe(simulate(options).traceHash);
  const view = fold.snapshot();
  expect(observed.violation).not.toBeNull();
  expect(view.violations).toMatchObject([
    { invariant: observed.violation?.invariant, atUs: observed.simulatedUs },
  ]);
  expect(view.nodes.length).toBeGreaterThanOrEqual(3);
  expect(view.receivedCount).toBeGreaterThan(10);
  expect(cuts).toBeGreaterThan(0);
});
