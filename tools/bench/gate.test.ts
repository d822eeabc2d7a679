/** Tests the verdicts of the release gate. */
import { expect, test } from "vitest";
import { hasPassed, verdictOf } from "./gate.ts";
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

test.each([
  [100, "passed", true],
  [101, "passed", false],
  [Number.NaN, "passed", false],
  [100, "inconclusive", false],
] as const)(
  "with %d promoted bytes and a %s ratio, a pass is %s",
  (promotedBytes, verdict, isPass) => {
    const rows = [{ workload: "leader", ratio: ratioOf([1], [1]), verdict }];
    expect(hasPassed({ rows, promotedBytes })).toBe(isPass);
  },
);
