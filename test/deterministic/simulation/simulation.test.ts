/** Runs the production code in the simulator, with random seeds and regression seeds. */
import { checkLinearizable } from "@raftarium/linearizability";
import { explain, FAULT_KINDS, nodeCountOf, PROBES, simulate } from "@raftarium/simulator";
import type { SimulationResult } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { REACHABLE_MUTANTS, readSeeds, violationOf } from "../../../tools/mutants/seeds.ts";
import { sampleInCi } from "../../support/repetitions.ts";

const SECONDS = 20;
const FIRST_SEEDS = 100;

/** Throws if the run has a violation. The error includes the replay command and the event trace. */
function expectNoViolation(result: SimulationResult, nodeCount: number, seconds: number): void {
  if (result.violation === null) return;
  const { seed } = result;
  throw new Error(
    `seed ${seed} violates ${result.violation.invariant}; replay: ` +
      `pnpm simulate --seed ${seed} --nodes ${nodeCount} --seconds ${seconds} --explain\n` +
      explain({ seed, nodeCount, seconds, linesMax: 40 }),
  );
}

describe("deterministic simulation", () => {
  test("100 simulated runs of 20 seconds violate no invariant", () => {
    const kinds = new Set<string>();
    const reached = new Set<string>();
    let committed = 0;
    let revertedCount = 0;
    for (let seed = 1; seed <= FIRST_SEEDS; seed += 1) {
      const nodeCount = nodeCountOf(seed);
      const result = simulate({ seed, nodeCount, seconds: SECONDS });
      expectNoViolation(result, nodeCount, SECONDS);
      for (const [kind] of result.faults) kinds.add(kind);
      for (const [probe] of result.probes) reached.add(probe);
      if (result.probes.some(([probe]) => probe === "a snapshot reverts a membership change")) {
        revertedCount += 1;
      }
      committed += result.committedCount;
      if (seed % 5 === 0) expect(checkLinearizable(result.history).verdict).toBe("ok");
    }
    // Guard against a vacuous pass: every fault kind must occur, and entries must be committed.
    expect([...kinds]).toEqual(expect.arrayContaining([...FAULT_KINDS]));
    expect([...kinds]).toContain("refused: too much is uncommitted");
    expect(reached.size).toBeGreaterThan(0.9 * PROBES.length);
    expect(committed).toBeGreaterThan(4000);
    expect(revertedCount).toBeGreaterThanOrEqual(FIRST_SEEDS / 10);
  });

  test("a seed produces the same trace hash with or without an observer", () => {
    for (const seed of [3, 2 ** 40, -5]) {
      const options = { seed, nodeCount: 5, seconds: 5 };
      const first = simulate(options);
      let observations = 0;
      const observed = simulate({
        ...options,
        onObservation() {
          observations += 1;
        },
      });
      expect(observed.traceHash).toBe(first.traceHash);
      expect(observed.eventCount).toBe(first.eventCount);
      expect(observed.history).toEqual(first.history);
      expect(observations).toBeGreaterThan(100);
      expect(simulate({ ...options, seed: seed + 1 }).traceHash).not.toBe(first.traceHash);
    }
  });
});

test("lock contention on slow disks extends the liveness bound without causing a violation", () => {
  const overrides = {
    tickUs: 50_000,
    electionTicksMin: 6,
    electionTicksMax: 12,
    heartbeatTicks: 1,
    syncUsMin: 80_000,
    syncJitterUs: 40_000,
    faults: [],
    lockUserCount: 8,
    entriesPerAppendMax: 1,
    inflightAppendsMax: 1,
    requestTimeoutUs: 5_000_000,
  };
  const kinds = [1, 2, 3].flatMap((seed) => {
    const { violation, faults } = simulate({ seed, nodeCount: 3, seconds: 6, overrides });
    expect(violation).toBeNull();
    return faults.map(([kind]) => kind);
  });
  expect(kinds).toContain("clients waited for a queue");
});

test("the simulator injects no copy fault into a single-voter cluster, where the copy would be a quorum by itself", () => {
  const overrides = {
    faults: [{ kind: "copy", intervalUs: 500_000, durationUs: 2_000_000 }] as const,
  };
  const { violation, faults } = simulate({ seed: 1, nodeCount: 1, seconds: 5, overrides });
  expect(violation).toBeNull();
  expect(faults.map(([kind]) => kind)).not.toContain("copy");
});

test("an append that a stale rejection's room releases does not count as backtracking", () => {
  const seed = 110_000_000_008_321;
  expectNoViolation(simulate({ seed, nodeCount: 5, seconds: SECONDS }), 5, SECONDS);
});

describe("regression seeds", () => {
  const seeds = readSeeds();

  test("seeds.txt pairs every reachable mutant with a seed", () => {
    const bugs = REACHABLE_MUTANTS.map(({ bug }) => bug);
    expect(new Set(seeds.keys()), "run pnpm mutants --refresh").toEqual(new Set(bugs));
  });

  // mutants.test.ts checks that each seed fails with its mutant.
  for (const mutant of sampleInCi(REACHABLE_MUTANTS, 4)) {
    const seed = seeds.get(mutant.bug)?.seed ?? 1;
    if (seed <= FIRST_SEEDS && mutant.overrides === undefined) continue;
    test(`seed ${seed} passes without the bug: ${mutant.bug}`, () => {
      expect(violationOf(seed, mutant)).toBeNull();
    });
  }
});
