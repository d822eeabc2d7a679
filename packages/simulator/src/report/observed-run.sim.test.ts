/** Tests running a seed with an observer. */
import { createFold } from "@raftarium/observer";
import { expect, test } from "vitest";
import { simulate } from "../fuzz/simulation.ts";
import { acknowledgeEarly } from "../testing/early-ack-storage.ts";
import { observeRun } from "./observed-run.ts";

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
    sabotage: { wrapStorage: acknowledgeEarly },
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
