/** Checks every walkthrough of 200 runs with faults against the simulator's state and its probes. */
import { expect, test } from "vitest";
import { DECISION_CODE } from "../../../packages/lessons/src/walkthrough/code.ts";
import { instrument } from "./instrument.ts";

const coverageOf = await instrument(DECISION_CODE);

test.each(Array.from({ length: 200 }, (_, at) => at + 1))(
  "every step is true, in order, marks lines that ran, and leads to its line's outcome for seed %i",
  (seed) => {
    const { falsehoods, unreached } = coverageOf(seed);
    expect([...falsehoods, ...unreached].slice(0, 3)).toEqual([]);
  },
);
