/** Tests of the benchmarks' ratios and their intervals. */
import { expect, test } from "vitest";
import { formatRate, formatRatio, geometricMean, ratioOf } from "./ratio.ts";

test("a ratio is the quotient of the two rates that are printed beside it", () => {
  const [ours, theirs] = [
    [1270, 900, 1400],
    [1239, 1100, 1600],
  ];
  expect(ratioOf(ours, theirs).value).toBeCloseTo(geometricMean(ours) / geometricMean(theirs), 9);
});

test.each([
  [2, 12.706],
  [10, 2.262],
  [12, 2.201],
  [30, 2.045],
])("the interval of %i rounds uses Student's t of %f", (rounds, t) => {
  // The logarithms alternate between 1 and -1, so their standard error is 1 / sqrt(rounds - 1).
  const ours = Array.from({ length: rounds }, (_, round) => Math.exp((-1) ** round));
  const { low, high } = ratioOf(
    ours,
    ours.map(() => 1),
  );
  expect(Math.log(high) * Math.sqrt(rounds - 1)).toBeCloseTo(t, 2);
  expect(low * high).toBeCloseTo(1, 9);
});

test("a figure has no more digits than its interval supports", () => {
  expect(formatRatio({ value: 1.043, low: 0.987, high: 1.102 })).toBe("1.04 (0.98 to 1.11)");
  expect(formatRatio({ value: 0.87, low: 0.66, high: 1.14 })).toBe("0.9 (0.6 to 1.2)");
  expect(formatRatio(ratioOf([3], [2]))).toBe("1.5 (no interval)");
  expect(formatRate(14_113)).toBe("14,000/s");
});
