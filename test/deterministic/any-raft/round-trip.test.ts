/**
 * Prints simulated Raftarium runs in the any-raft event format, parses the output again, and checks
 * the resulting states and violations.
 */
import { createReader, type Run } from "@raftarium/any-raft";
import { createObservationChecker } from "@raftarium/checker";
import { createFold, type ClusterView, type Observation } from "@raftarium/observer";
import { observeRun, type Sabotage } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { loadMutant } from "../../tools/mutants/load.ts";
import { MUTANTS } from "../../tools/mutants/mutants.ts";
import type { Preset } from "../../tools/mutants/presets.ts";
import { Printer } from "./printer.ts";

const SECONDS = 5;

interface ReadBack {
  readonly run: Run | undefined;
  readonly original: ClusterView;
  readonly read: ClusterView;
  /**
   * The invariants that the checker reports as violated in the simulator's observations, before
   * they are printed and parsed again.
   */
  readonly violated: readonly string[];
}

function readBack(seed: number, overrides: Preset = {}, sabotage: Sabotage = {}): ReadBack {
  const [original, read] = [createFold(), createFold()];
  const checker = createObservationChecker({ restarts: true });
  const reader = createReader({ onObservation: (observation) => read.apply(observation) });
  const nodeCount = seed % 2 === 0 ? 3 : 5;
  const printer = new Printer(nodeCount, (line) => reader.read(`${line}\n`));
  const onObservation = (observation: Observation): void => {
    original.apply(observation);
    checker.observe(observation);
    printer.take(observation);
  };
  observeRun(
    { seed, nodeCount, seconds: SECONDS, overrides, sabotage, toTheEnd: true },
    onObservation,
  );
  printer.end();
  reader.end();
  return {
    run: reader.runs()[0],
    original: original.snapshot(),
    read: read.snapshot(),
    violated: checker.violations.map(({ invariant }) => invariant),
  };
}

/**
 * Extracts the part of each node's state that the any-raft event format can express. Entries that a
 * snapshot covers are ignored, because they may or may not have been compacted.
 */
function reported({ nodes }: ClusterView, original: ClusterView) {
  const begins = new Map(original.nodes.map((node) => [node.nodeId, node.snapshotIndex]));
  return nodes
    .filter(({ known }) => known)
    .map(({ nodeId, role, term, votedFor, commitIndex, lastIndex, entries }) => {
      const log = entries
        .filter(({ index }) => index > (begins.get(nodeId) ?? 0))
        .map(({ index, term: of, description }) => [index, of, description]);
      return { nodeId, role, term, votedFor, commitIndex, lastIndex, log: log.slice(-50) };
    });
}

describe("correct implementation", () => {
  test.each([1, 2, 3, 4, 5, 6, 7, 8])(
    "seed %i is read back with the same roles and logs, and without findings",
    (seed) => {
      const { run, original, read, violated } = readBack(seed);
      const known = new Set(reported(original, original).map(({ nodeId }) => nodeId));
      expect(known.size).toBeGreaterThan(0);
      expect(reported(read, original).filter(({ nodeId }) => known.has(nodeId))).toEqual(
        reported(original, original),
      );
      expect(run?.findings).toEqual([]);
      expect(violated).toEqual([]);
    },
  );
});

describe("mutated implementation", () => {
  test.each([
    ["votes are given without looking at the candidate's log", "leader completeness"],
    ["a node votes for two candidates in one term", "election safety"],
    ["a follower keeps its own entry when it conflicts with the leader's", "log matching"],
    ["a vote is not on disk before it is granted", "persist before promise"],
  ])(
    "the any-raft event reader detects the mutant '%s' as a violation of %s",
    async (bug, expectedInvariant) => {
      const mutant = MUTANTS.find((other) => other.bug === bug);
      if (mutant === undefined) throw new Error(`expected a mutant '${bug}', found none`);
      using loaded = await loadMutant(mutant);
      const found = new Map<string, number>();
      for (let seed = 1; seed <= 40 && !found.has(expectedInvariant); seed += 1) {
        const { run, violated } = readBack(seed, mutant.preset ?? {}, loaded.sabotage);
        const first = run?.findings.find(({ kind }) => kind === "promise")?.name;
        expect(first, `seed ${seed}`).toBe(violated[0]);
        if (first !== undefined) found.set(first, seed);
      }
      expect([...found.keys()]).toContain(expectedInvariant);
    },
  );
});
