/**
 * Prints simulated Raftarium runs in the see event format, parses the output again, and checks
 * the resulting states and violations. `pnpm see:campaign` runs more seeds and all planted bugs.
 */
import { verdictOf, mainFinding } from "@raftarium/see";
import { createFold, type ClusterView } from "@raftarium/observer";
import { describe, expect, test } from "vitest";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { SECONDS_PER_SEED, detectMutant, falseAlarms } from "../../../tools/see/campaign.ts";
import { readBack } from "../../../tools/see/read-back.ts";
import { OUTPUT_VARIATIONS } from "../../../tools/see/variations.ts";
import { loadMutant } from "../../../tools/mutants/load.ts";

/**
 * Extracts the part of each node's state that the see event format can express. Entries that a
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
      const folds = { original: createFold(), read: createFold() };
      const { runs } = readBack({
        seed,
        seconds: SECONDS_PER_SEED,
        onOriginal: (observation) => folds.original.apply(observation),
        onRead: (observation) => folds.read.apply(observation),
      });
      const [original, read] = [folds.original.snapshot(), folds.read.snapshot()];
      const known = new Set(reported(original, original).map(({ nodeId }) => nodeId));
      expect(known.size).toBeGreaterThan(0);
      expect(reported(read, original).filter(({ nodeId }) => known.has(nodeId))).toEqual(
        reported(original, original),
      );
      expect(runs.flatMap(({ findings }) => findings)).toEqual([]);
      expect(verdictOf(runs)).toBe("no violation");
    },
  );

  test.each([2, 6, 88])(
    "seed %i causes no alarm in any other correct way of printing it",
    (seed) => {
      expect(falseAlarms(seed, Object.keys(OUTPUT_VARIATIONS))).toEqual([]);
    },
  );
});

describe("mutated implementation", () => {
  test("a seed counts as failed once it exceeds its budget of simulator events", () => {
    const { runs, simulation } = readBack({ seed: 1, seconds: SECONDS_PER_SEED, eventsMax: 500 });
    expect(simulation).toMatchObject({ eventCount: 500, violation: { invariant: "progress" } });
    expect(runs).toMatchObject([{ outcome: "failed" }]);
  });

  test.each([
    "votes are given without looking at the candidate's log",
    "a node votes for two candidates in one term",
    "a vote is not on disk before it is granted",
    "a reply sets matchIndex to the leader's current last index",
  ])("the mutant '%s' is reported as a violation", async (bug) => {
    const mutant = MUTANTS.find((other) => other.bug === bug);
    if (mutant === undefined) throw new Error(`expected a mutant '${bug}', found none`);
    expect(await detectMutant(mutant, 200)).toMatchObject({ result: "found" });
  });

  test("a commit by counting the replicas of an earlier term is reported before it loses an entry", async () => {
    const bug = "a leader commits entries of earlier terms by counting replicas (section 5.4.2)";
    const simulator = await loadMutant(MUTANTS.find((other) => other.bug === bug)!);
    let name: string | undefined;
    for (let seed = 1; seed <= 50 && name === undefined; seed += 1) {
      const { runs } = readBack({ seed, seconds: 20, simulator });
      name = mainFinding(runs[0]!)?.name;
    }
    expect(name).toBe("commit of an earlier term");
  });
});
