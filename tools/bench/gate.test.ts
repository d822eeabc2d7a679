/** Tests the verdicts of the release gate. */
import { expect, test } from "vitest";
import { verdictOf } from "./gate.ts";
import { ratioOf } from "./ratio.ts";

test.each([
  [[99, 102, 100, 103], "passed"],
  [[109, 112, 108, 111], "slower"],
  [[85, 115, 90, 110], "inconclusive"],
  [[95, 125, 100, 120], "inconclusive"],
  [[Number.NaN, 100, 100, 100], "inconclusive"],
])("CPU times of %j against 100 have the verdict %s", (ours, verdict) => {
  expect(verdictOf(ratioOf(ours, [100, 100, 100, 100]))).toBe(verdict);
});
