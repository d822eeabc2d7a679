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
      using loaded = await loadMutant(mutant);
      const { seed, invariant } = seeds.get(mutant.bug)!;
      const advice = "the line in seeds.txt is stale; run pnpm mutants --refresh";
      expect(violationOf(seed, mutant, loaded.sabotage), advice).toBe(invariant);
    });
  }
});

test("--refresh replaces a stale seed, and drops the seed of a mutant that no longer exists", async () => {
  const chosen = readOptions(["--only", "counting replicas"]).chosen;
  const [mutant] = chosen as [Mutant];
  using loaded = await loadMutant(mutant);
  let stale = 1;
  while (violationOf(stale, mutant, loaded.sabotage) !== null) stale += 1;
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
  using loaded = await loadMutant(mutant);
  const limits = { oracleSeeds: 20, seedsMax: 20, oraclesMsMax: Infinity, anyMsMax: Infinity };
  const { first } = runOracles(loaded.sabotage, limits);
  expect([...first.keys()].toSorted()).toEqual([...ORACLES].toSorted());
  // A run that stops at the first violation ends before the reference model detects the bug.
  const { seed } = first.get("reference model")!;
  const stopped = simulate({ ...optionsOf(seed), sabotage: loaded.sabotage });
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

test("the patches of unreachable mutants still match the source", async () => {
  const unreachable = MUTANTS.filter((mutant) => mutant.unreachable !== undefined);
  expect(unreachable.length).toBeGreaterThan(0);
  for (const mutant of unreachable) (await loadMutant(mutant))[Symbol.dispose]();
});
