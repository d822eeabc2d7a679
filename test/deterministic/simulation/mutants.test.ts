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
import { overlayOf } from "../../../tools/mutants/ordinary.ts";
import {
  REACHABLE_MUTANTS,
  readSeeds,
  refreshSeeds,
  violationOf,
} from "../../../tools/mutants/seeds.ts";

function optionsOf(seed: number) {
  return { seed, nodeCount: nodeCountOf(seed), seconds: SIMULATED_SECONDS, eventsMax: EVENTS_MAX };
}

describe("the simulator detects an injected bug", () => {
  const seeds = readSeeds();
  for (const mutant of REACHABLE_MUTANTS) {
    test(mutant.bug, async () => {
      using loaded = await loadMutant(mutant);
      const seed = seeds.get(mutant.bug);
      const violation = seed === undefined ? null : violationOf(seed, mutant, loaded.sabotage);
      const advice = "the seed in seeds.txt is stale or missing; run pnpm mutants --refresh";
      expect(violation, advice).not.toBeNull();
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
  writeFileSync(file, `${stale} ${mutant.bug}\n7 a mutant that was deleted\n`);
  expect(await refreshSeeds({ chosen, firstSeed: stale, seedsMax: 1 }, file)).toBe(1);
  const firstSeed = readSeeds().get(mutant.bug)!;
  expect(await refreshSeeds({ chosen, firstSeed, seedsMax: 1 }, file)).toBe(0);
  expect([...readSeeds(file)]).toEqual([[mutant.bug, firstSeed]]);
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

test("the patches of the blind mutants still match the source", () => {
  const { chosen } = readOptions(["--blind"]);
  expect(chosen).toHaveLength(29);
  for (const mutant of chosen) expect(() => overlayOf(mutant)).not.toThrow();
});

test("loading a mutant fails with a clear error if its patch no longer applies", async () => {
  const [first] = MUTANTS;
  const patches = [{ file: "replication.ts", from: "no such line", to: "" }];
  await expect(loadMutant({ ...first!, patches })).rejects.toThrow(
    /expected replication.ts of raft to have this once, found it 0 times: no such line/,
  );
});

test("--first, --count and --only select a subset of the mutants", () => {
  expect(readOptions([]).chosen).toEqual(MUTANTS);
  expect(readOptions(["--first", "2", "--count", "3"]).chosen).toEqual(MUTANTS.slice(1, 4));
  expect(readOptions(["--only", "counting replicas"]).chosen).toEqual(MUTANTS.slice(0, 1));
});

test.each([
  [["--only", "moon"], 'expected part of a description that --list prints, got "moon"'],
  [["--first", "1000"], `cannot begin with bug 1000: expected 1 to ${MUTANTS.length}`],
  [["--count", "0"], 'cannot read --count: expected a whole number from 1, got "0"'],
])("the mutants command rejects %o with an error message", (args, message) => {
  expect(() => readOptions(args)).toThrow(message);
});
