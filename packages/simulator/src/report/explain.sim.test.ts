/** Tests the event trace that `explain` prints. */
import { INVARIANTS } from "@raftarium/checker";
import { expect, test } from "vitest";
import { invariantName } from "@raftarium/narration";
import { explain } from "./explain.ts";
import { describeFault } from "../fuzz/fault-actions.ts";
import { shrink } from "./shrinking.ts";
import { simulate } from "../fuzz/simulation.ts";
import type { SimulationOptions } from "../fuzz/simulation.ts";
import { acknowledgeEarly } from "../testing/early-ack-storage.ts";

const OPTIONS = {
  nodeCount: 5,
  seconds: 4,
  checksCauses: false,
  sabotage: { wrapStorage: acknowledgeEarly },
};

function failing(): SimulationOptions {
  let seed = 1;
  while (simulate({ ...OPTIONS, seed }).violation === null) seed += 1;
  return { ...OPTIONS, seed };
}

test("the trace of a failure shows the settings, faults, node events and violated invariant", () => {
  const { options, result } = shrink(failing())!;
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

test("trace lines are in chronological order, and linesMax keeps the last ones", () => {
  const options: SimulationOptions = { seed: 4, nodeCount: 3, seconds: 3 };
  const whole = linesOf(explain({ ...options, linesMax: 100_000 }));
  const moments = whole.map(({ timeUs }) => timeUs);
  expect(moments.length).toBeGreaterThan(100);
  expect(moments).toEqual(moments.toSorted((left, right) => left - right));
  const end = explain({ ...options, linesMax: 20 });
  expect(linesOf(end)).toEqual(whole.slice(-20));
  expect(end).toContain(`(${whole.length - 20} earlier lines omitted)\n`);
});

test("the trace merges a broadcast, or a simultaneous health change of several nodes, into one line", () => {
  const trace = explain({ seed: 4, nodeCount: 3, seconds: 3, linesMax: 100_000 });
  expect(trace).toContain("  0.000000  SIM     nodes 1, 2, 3 starting\n");
  expect(trace).toMatch(
    / {2}node (\d) {2}→ \d \d {2}AppendEntries, term \d+: 1 entry after \d+:\d+, commit \d+\n/,
  );
  expect(trace).toMatch(/ committed index \d+: on \d of \d disks\n/);
});

test("the trace of a passing run ends by saying that no invariant was violated", () => {
  const trace = explain({ seed: 4, nodeCount: 3, seconds: 3 });
  const { simulatedUs } = simulate({ seed: 4, nodeCount: 3, seconds: 3 });
  expect(trace).toMatch(/^Seed 4, 3 s\n/);
  const at = (simulatedUs / 1_000_000).toFixed(6);
  expect(trace.trimEnd().endsWith(`No invariant was violated in ${at} s of simulated time.`)).toBe(
    true,
  );
});

function linesOf(trace: string): readonly { timeUs: number; text: string }[] {
  return [...trace.matchAll(/^ +(\d+\.\d{6}) {2}((?:SIM|node|  ).*)$/gm)].map(
    ([, moment = "", text = ""]) => ({ timeUs: Math.round(Number(moment) * 1_000_000), text }),
  );
}

test("the trace shows a cut link once, as a simulator event", () => {
  const faults = [{ kind: "partition", intervalUs: 300_000, durationUs: 100_000 } as const];
  const trace = explain({
    seed: 7,
    nodeCount: 5,
    seconds: 1,
    overrides: { faults },
    linesMax: 100_000,
  });
  expect(trace).toMatch(/ SIM {5}partition: cut \d→\d /);
  expect(trace).not.toContain("  node 0  ");
});
