/** Tests that invariants can be checked externally, using only the nodes' observations. */
import { createObservationChecker } from "@raftarium/checker";
import { nodeCountOf, simulate } from "@raftarium/simulator";
import { expect, test } from "vitest";
import { loadMutant } from "../../../tools/mutants/load.ts";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { observeLate } from "./late-observers.ts";

/**
 * Runs a seed and returns the violations that the observation checker finds. The run stops at the
 * simulator's own first violation.
 */
function checkSeed(seed: number, run = simulate): readonly string[] {
  const checker = createObservationChecker();
  run({
    seed,
    nodeCount: nodeCountOf(seed),
    seconds: 10,
    checksCauses: false,
    onObservation: (observation) => void checker.observe(observation),
  });
  return checker.violations.map(({ invariant, explanation }) => `${invariant}: ${explanation}`);
}

test("the observation checker reports no violation for a correct cluster", () => {
  for (let seed = 1; seed <= 25; seed += 1) expect(checkSeed(seed)).toEqual([]);
});

test("observers that begin or resume at random moments report no violation", () => {
  const runs = [1, 2, 3, 4, 5, 6].map(observeLate);
  expect(runs.flatMap(({ violations }) => violations)).toEqual([]);
  expect(runs.flatMap(({ covered }) => [...covered])).toEqual(
    expect.arrayContaining([
      "trailing entries",
      "snapshot-transfer",
      "restart",
      "configuration-changed",
    ]),
  );
});

test("the observation checker detects a core that grants votes without checking logs", async () => {
  const blind = MUTANTS.find(({ bug }) => bug.startsWith("votes are given without looking"))!;
  const simulator = await loadMutant(blind);
  const found: string[] = [];
  for (let seed = 1; seed <= 60 && found.length === 0; seed += 1) {
    found.push(...checkSeed(seed, simulator.simulate));
  }
  expect(found.join()).toMatch(/leader completeness|state-machine safety|log matching/);
});

test.each(Array.from({ length: 200 }, (_, at) => at + 1))(
  "observers that begin or resume at random moments of seed %i report no violation",
  (seed) => {
    expect(observeLate(seed).violations).toEqual([]);
  },
);
