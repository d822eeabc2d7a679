/**
 * Mutation tests for the simulator. Each known bug is patched into a copy of the real source, and
 * must be detected with a preset that exposes it quickly.
 */
import { simulate } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { loadMutant } from "../../tools/mutants/load.ts";
import { MUTANTS } from "../../tools/mutants/mutants.ts";
import { firstViolation, NAMED_PRESETS } from "../../tools/mutants/no-bug.ts";
import { runOracles, oracleOf, ORACLES } from "../../tools/mutants/oracles.ts";
import { readOptions } from "../../tools/mutants/options.ts";
import { nodeCountOf } from "../../tools/mutants/presets.ts";

const SEEDS_MAX = 1000;
/** Number of seeds per preset for the false-positive check. `pnpm mutants --no-bug` runs more. */
const CLEAN_SEEDS = 3;

/**
 * Seeds to try first for bugs that the lowest seeds do not expose. A code change can alter a seed's
 * run, so the test searches other seeds if a listed one stops exposing its bug.
 */
const SHOWN_BY: readonly (readonly [bug: string, seed: number])[] = [
  ["has stopped acknowledging entries", 136],
  ["votes of an earlier election", 90],
  ["backpressure flag stays set", 89],
  ["another client's command is acknowledged", 52],
  ["new reads join a read round", 49],
  ["directory ids are forgotten", 46],
  ["compared by length only", 37],
  ["election timeouts are all the same", 31],
  ["before this term has a committed entry", 26],
  ["a leader that cannot reach a majority", 25],
  ["at which its client applied backpressure", 25],
  ["is reported as superseded", 21],
  ["reads before it has committed", 20],
  ["page cache is treated as durable", 20],
  ["acknowledges its whole log", 17],
  ["accepted as a member of another", 17],
  ["although other nodes have space", 14],
  ["because of an outdated address", 13],
  ["prevLogTerm is not", 12],
  ["after an in-flight snapshot", 12],
  ["commits beyond the last entry", 12],
  ["with the chunks of a different snapshot", 12],
  ["any message resets the election timer", 11],
  ["a follower's earlier ReadIndex request", 11],
  ["a removed leader counts itself", 11],
];

describe("the simulator detects an injected bug", () => {
  for (const mutant of MUTANTS) {
    const { bug, preset } = mutant;
    if (preset === null) continue;
    test(bug, { timeout: 300_000 }, async () => {
      using loaded = await loadMutant(mutant);
      let killedBy = "";
      const [, first = 1] = SHOWN_BY.find(([part]) => bug.includes(part)) ?? [];
      const seeds = [first, ...Array.from({ length: SEEDS_MAX }, (_, before) => before + 1)];
      for (const seed of seeds) {
        const { sabotage } = loaded;
        const nodeCount = nodeCountOf(seed, preset);
        const result = simulate({ seed, nodeCount, seconds: 6, sabotage, overrides: preset });
        killedBy = result.violation?.invariant ?? "";
        if (killedBy !== "") break;
      }
      expect(killedBy).not.toBe("");
    });
  }
});

test("the unmodified code causes no violation in any mutant preset", { timeout: 300_000 }, () => {
  const used = new Set(MUTANTS.flatMap(({ preset }) => (preset === null ? [] : [preset])));
  const all = NAMED_PRESETS.map(([, preset]) => preset);
  expect(all).toEqual(expect.arrayContaining([...used]));
  for (const preset of all) expect(firstViolation(preset, CLEAN_SEEDS)).toBeNull();
});

test("each checker is evaluated independently of the others", { timeout: 60_000 }, async () => {
  const mutant = MUTANTS.find(({ bug }) => bug.startsWith("a reply sets matchIndex"))!;
  const preset = mutant.preset!;
  using loaded = await loadMutant(mutant);
  const limits = { oracleSeeds: 20, seedsMax: 20, oraclesMsMax: 60_000, anyMsMax: 60_000 };
  const { first } = runOracles(preset, loaded.sabotage, limits);
  expect([...first.keys()].toSorted()).toEqual([...ORACLES].toSorted());
  // A run that stops at the first violation ends before the reference model detects the bug.
  const { seed } = first.get("reference model")!;
  const options = { seed, nodeCount: nodeCountOf(seed, preset), seconds: 6, overrides: preset };
  const stopped = simulate({ ...options, sabotage: loaded.sabotage });
  expect(stopped.violations.map(({ invariant }) => oracleOf(invariant))).toEqual(["invariants"]);
});

test(
  "toTheEnd does not change the trace hash of a run without violations",
  { timeout: 60_000 },
  () => {
    const options = { seed: 1, nodeCount: 5, seconds: 6 };
    const { traceHash, violations } = simulate({ ...options, toTheEnd: true });
    expect(violations).toEqual([]);
    expect(traceHash).toBe(simulate(options).traceHash);
  },
);

test("the patches of mutants that have no simulator preset still match the source", async () => {
  const withoutPreset = MUTANTS.filter(({ preset }) => preset === null);
  expect(withoutPreset.length).toBeGreaterThan(0);
  for (const mutant of withoutPreset) (await loadMutant(mutant))[Symbol.dispose]();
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
