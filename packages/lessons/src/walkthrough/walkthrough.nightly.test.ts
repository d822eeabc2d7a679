/** Checks every walkthrough of 200 runs with faults against the simulator's state. */
import { expect, test } from "vitest";
import { problemsOfSeed } from "../testing/walkthrough-run.ts";

test.each(Array.from({ length: 200 }, (_, at) => at + 1))(
  "every step is true, in order, and leads to its line's outcome for seed %i",
  (seed) => expect(problemsOfSeed(seed).slice(0, 3)).toEqual([]),
);
