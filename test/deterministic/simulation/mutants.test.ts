/**
 * Mutation tests for the simulator. Each known bug is patched into a copy of the real source, and
 * must be detected by the seeds that `pnpm simulate` runs.
 */
import { nodeCountOf, simulate } from "@raftarium/simulator";
import { describe, expect, test } from "vitest";
import { loadMutant } from "../../../tools/mutants/load.ts";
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

const SEEDS_MAX = 1000;
/** A bug that one of this many first seeds exposes needs no entry in `SHOWN_BY`. */
const CHEAP_SEEDS = 20;

function optionsOf(seed: number) {
  return { seed, nodeCount: nodeCountOf(seed), seconds: SIMULATED_SECONDS, eventsMax: EVENTS_MAX };
}

/**
 * Seeds to try first for bugs that the lowest seeds do not expose. A code change can alter a seed's
 * run, so the test searches other seeds if a listed one stops exposing its bug.
 */
const SHOWN_BY: readonly (readonly [bug: string, seed: number])[] = [
  ["earlier writes of its revision", 76467],
  ["that has stopped acknowledging entries", 2953],
  ["before them was never restored", 2776],
  ["adds a removed member again", 1457],
  ["the previous one is durable", 296],
  ["the log extends beyond it", 898],
  ["transfer that may still succeed", 773],
  ["never reported to the core", 348],
  ["events are not yet delivered", 263],
  ["earlier attempt may have succeeded", 197],
  ["which its client applied backpressure", 138],
  ["a node becomes leader again", 138],
  ["durable because it is readable", 112],
  ["repeat the term and vote", 149],
  ["between past and live events", 100],
  ["own vote during the leader lease", 89],
  ["was discarded is applied again", 83],
  ["count toward the size limit", 82],
  ["newest one's name is durable", 65],
  ["its predecessor leaves the queue", 59],
  ["as a member of another", 46],
  ["to vote during the leader lease", 41],
  ["chunks of a different snapshot", 37],
  ["after its entry was truncated", 37],
  ["an in-flight snapshot are compacted", 35],
  ["the original from another address", 17],
  ["to a copy of it without joint consensus", 610],
  ["ignores the moved candidate", 285],
  ["the old cluster id from the log", 152],
  ["gets the vote of a lagging node", 45],
  ["because of an outdated address", 76],
  ["the next one is durable", 30],
  ["restored one revision too early", 30],
  ["and evicts the wrong sessions", 30],
  ["cache is treated as durable", 8],
  ["be in the leader's log", 24],
  ["outcome is reported as superseded", 25],
  ["quorum until the removal commits", 22],
  ["in a deposed leader's log", 22],
  ["of all its voters together", 21],
  ["while it was being written", 16],
  ["at the oldest readable revision", 13],
  ["the commit index is installed", 10],
  ["that is already in flight", 10],
  ["stays set after a reconnect", 10],
  ["responses arrive out of order", 10],
  ["duplicated vote is counted twice", 10],
  ["before the log is compacted", 10],
  ["yields to the event loop", 5],
  ["the leader of its term", 9],
  ["the start of a watch", 8],
  ["wait for the state machine", 7],
  ["request confirms its later reads", 7],
  ["may still depend on it", 7],
  ["after starting a leadership transfer", 7],
  ["learner or in joint consensus", 11],
  ["forgotten on a membership change", 374],
  ["acknowledges under its old id", 73],
  ["write whose outcome is unknown", 4],
  ["while another is in progress", 4],
  ["too late after a snapshot", 4],
  ["the leader has sent it", 4],
  ["the entry before its last", 4],
  ["term has a committed entry", 4],
  ["log is lost on restart", 6],
  ["learners count toward majorities", 4],
  ["so a retry is executed again", 3],
  ["lease whose revocation is pending", 3],
];

describe("the simulator detects an injected bug", () => {
  for (const mutant of MUTANTS) {
    const { bug, unreachable } = mutant;
    if (unreachable !== undefined) continue;
    test(bug, { timeout: 300_000 }, async ({ annotate }) => {
      using loaded = await loadMutant(mutant);
      let killedBy = "";
      const [, first = 1] = SHOWN_BY.find(([part]) => bug.includes(part)) ?? [];
      const seeds = [first, ...Array.from({ length: SEEDS_MAX }, (_, before) => before + 1)];
      for (const seed of seeds) {
        const result = simulate({ ...optionsOf(seed), sabotage: loaded.sabotage });
        killedBy = result.violation?.invariant ?? "";
        if (killedBy === "") continue;
        if (seed !== first && seed > CHEAP_SEEDS) {
          await annotate(`to save a search, list seed ${seed} in SHOWN_BY for "${bug}"`);
        }
        break;
      }
      expect(killedBy).not.toBe("");
    });
  }
});

test("each checker is evaluated independently of the others", { timeout: 60_000 }, async () => {
  const mutant = MUTANTS.find(({ bug }) => bug.startsWith("a reply sets matchIndex"))!;
  using loaded = await loadMutant(mutant);
  const limits = { oracleSeeds: 20, seedsMax: 20, oraclesMsMax: 60_000, anyMsMax: 60_000 };
  const { first } = runOracles(loaded.sabotage, limits);
  expect([...first.keys()].toSorted()).toEqual([...ORACLES].toSorted());
  // A run that stops at the first violation ends before the reference model detects the bug.
  const { seed } = first.get("reference model")!;
  const stopped = simulate({ ...optionsOf(seed), sabotage: loaded.sabotage });
  expect(stopped.violations.map(({ invariant }) => oracleOf(invariant))).not.toContain(
    "reference model",
  );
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
