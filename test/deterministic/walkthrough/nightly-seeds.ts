/** Checks every walkthrough of runs with faults against the simulator's state and its probes. */
import { expect, test } from "vitest";
import { DECISION_CODE } from "../../../packages/lessons/src/rules/code-locations.ts";
import { instrument } from "./instrument.ts";

const PARTS = 4;
const SEEDS_PER_PART = 13;
const DAY_MS = 86_400_000;

/** Each day has new seeds. To repeat a failure, set FIRST_SEED to its seed and run the first part. */
const FIRST_SEED = Number(
  process.env["FIRST_SEED"] ?? Math.floor(Date.now() / DAY_MS) * PARTS * SEEDS_PER_PART,
);

/**
 * These seeds have a long apply, a resumed candidate that wins, an unreported reply after a commit,
 * two responses with the same read index, and two attempts of a write that commit together.
 */
const REGRESSION_SEEDS = [1_082_645, 1_082_668, 1_082_688, 1_082_765, 1_082_818];

/** Defines the tests of one part. Each part has its own file, so that the parts run in parallel. */
export async function testSeedsOfPart(part: 1 | 2 | 3 | 4): Promise<void> {
  const coverageOf = await instrument(DECISION_CODE);
  const first = FIRST_SEED + (part - 1) * SEEDS_PER_PART;
  const seeds = Array.from({ length: SEEDS_PER_PART }, (_, at) => first + at);
  const regressions = REGRESSION_SEEDS.filter((_, at) => at % PARTS === part - 1);
  test.each([...seeds, ...regressions])(
    "every step is true, in order, marks lines that ran, and leads to its line's outcome for seed %i",
    (seed) => {
      const { falsehoods, unreached } = coverageOf(seed);
      expect([...falsehoods, ...unreached].slice(0, 3)).toEqual([]);
    },
  );
}
