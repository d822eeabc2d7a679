/**
 * Mutation tests for the simulator. Each known bug is patched into a copy of the real source, and
 * must be detected by its seed in seeds.txt.
 */
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeCountOf, simulate } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { loadMutant } from "../../../tools/mutants/load.ts";
import type { Mutant } from "../../../tools/mutants/mutant.ts";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import {
  EVENTS_MAX,
  oracleOf,
  ORACLES,
  runOracles,
  SIMULATED_SECONDS,
} from "../../../tools/mutants/oracles.ts";
import { readOptions } from "../../../tools/mutants/options.ts";
import {
  REACHABLE_MUTANTS,
  readSeeds,
  refreshSeeds,
  violationOf,
} from "../../../tools/mutants/seeds.ts";
import { sampleInCi } from "../../support/repetitions.ts";

function optionsOf(seed: number) {
  return { seed, nodeCount: nodeCountOf(seed), seconds: SIMULATED_SECONDS, eventsMax: EVENTS_MAX };
}

describe("the simulator detects an injected bug", () => {
  const seeds = readSeeds();
  for (const mutant of sampleInCi(REACHABLE_MUTANTS, 4)) {
    test(mutant.bug, async () => {
      const simulator = await loadMutant(mutant);
      const { seed, invariant } = seeds.get(mutant.bug)!;
      const advice = "the line in seeds.txt is stale; run pnpm mutants --refresh";
      expect(violationOf(seed, mutant, simulator), advice).toBe(invariant);
    });
  }
});

test("--refresh replaces a stale seed, and drops the seed of a mutant that no longer exists", async () => {
  const chosen = readOptions(["--only", "counting replicas"]).chosen;
  const [mutant] = chosen as [Mutant];
  const simulator = await loadMutant(mutant);
  let stale = 1;
  while (violationOf(stale, mutant, simulator) !== null) stale += 1;
  const file = join(mkdtempSync(join(tmpdir(), "seeds-")), "seeds.txt");
  writeFileSync(
    file,
    `${stale} [progress] ${mutant.bug}\n7 [progress] a mutant that was deleted\n`,
  );
  expect(await refreshSeeds({ chosen, firstSeed: stale, seedsMax: 1 }, file)).toBe(1);
  const listed = readSeeds().get(mutant.bug)!;
  expect(await refreshSeeds({ chosen, firstSeed: listed.seed, seedsMax: 1 }, file)).toBe(0);
  expect([...readSeeds(file)]).toEqual([[mutant.bug, listed]]);
});

test("each checker is evaluated independently of the others", async () => {
  const mutant = MUTANTS.find(({ bug }) => bug.startsWith("a reply sets matchIndex"))!;
  const simulator = await loadMutant(mutant);
  const limits = { oracleSeeds: 20, seedsMax: 20, oraclesMsMax: Infinity, anyMsMax: Infinity };
  const { first } = runOracles(simulator, limits);
  expect([...first.keys()].toSorted()).toEqual([...ORACLES].toSorted());
  // A run that stops at the first violation ends before the reference model detects the bug.
  const { seed } = first.get("reference model")!;
  const stopped = simulator.simulate(optionsOf(seed));
  expect(stopped.violations.map(({ invariant }) => oracleOf(invariant))).not.toContain(
    "reference model",
  );
});

test("toTheEnd does not change the trace hash of a run without violations", () => {
  const options = { seed: 1, nodeCount: 5, seconds: 6 };
  const { traceHash, violations } = simulate({ ...options, toTheEnd: true });
  expect(violations).toEqual([]);
  expect(traceHash).toBe(simulate(options).traceHash);
});

test("a bundled simulator makes the same run as the sources, in a scenario too", async () => {
  const bundled = await loadMutant({ bug: "none", packageName: "raft", patches: [] });
  for (const seed of [3, 32]) {
    const options = { ...optionsOf(seed), seconds: 2 };
    expect(bundled.simulate(options).traceHash).toBe(simulate(options).traceHash);
  }
});

test("a replaced component changes neither the scenario nor the settings of a seed", () => {
  const options = { ...optionsOf(32), seconds: 1 };
  expect(simulate({ ...options, sabotage: {} }).swarm).toEqual(simulate(options).swarm);
});
