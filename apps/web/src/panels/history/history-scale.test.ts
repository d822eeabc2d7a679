/** Tests the scale of the timeline bar. */
import { expect, test } from "vitest";
import { historyScaleOf } from "./history-scale.ts";

const MINUTE_US = 60_000_000;

test("a run of ten minutes has a linear scale", () => {
  const { fractionOf, isCompressed } = historyScaleOf(MINUTE_US, 11 * MINUTE_US);
  expect(isCompressed).toBe(false);
  for (const minutes of [0, 2, 5, 9, 10])
    expect(fractionOf((1 + minutes) * MINUTE_US)).toBeCloseTo(minutes / 10);
});

test("after eight hours, the last minute takes a tenth of the bar, and the start is in reach", () => {
  const { fractionOf, timeAt } = historyScaleOf(0, 480 * MINUTE_US);
  expect(fractionOf(479 * MINUTE_US)).toBeCloseTo(0.9);
  expect([timeAt(-1), timeAt(2)]).toEqual([0, 480 * MINUTE_US]);
  for (const fraction of [0.1, 0.5, 0.7])
    expect(fractionOf(timeAt(fraction))).toBeCloseTo(fraction);
});
