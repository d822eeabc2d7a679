/** Tests the event trace that `explain` prints. */
import { expect, test } from "vitest";
import { explain } from "./explain.ts";
import { simulate, type SimulationOptions } from "../fuzz/simulation.ts";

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
