/** Runs the cases of the functions that implement the decisions of Figure 2. */
import { describe, expect, test } from "vitest";
import { CASES } from "../test/figure-2/index.ts";

describe.each(Object.entries(CASES))("%s", (_, cases) => {
  for (const { situation, expected, run } of cases) {
    test(situation, () => expect(run()).toBe(expected));
  }
});
