/** Tests that a conflicting log is a fault that a schedule can replay. */
import { expect, test } from "vitest";
import { simulate } from "./simulation.ts";

test("the schedule of a run with conflicting logs repeats that run", () => {
  const options = { seed: 1, nodeCount: 3, seconds: 15, runsConflictingLogs: true };
  const { violation, probes, schedule, traceHash } = simulate(options);
  expect(violation).toBeNull();
  expect(probes.map(([probe]) => probe)).toContain("a snapshot reverts a membership change");
  expect(simulate({ ...options, schedule }).traceHash).toBe(traceHash);
});
