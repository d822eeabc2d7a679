/** Tests for the display formats of times, sizes and ranges. */
import { expect, test } from "vitest";
import { formatAge, formatClock, formatIndexRange, formatFsyncLatency } from "./format.ts";

test("elapsed time is formatted as minutes, seconds and tenths, and is never negative", () => {
  expect(formatClock(0)).toBe("00:00.0");
  expect(formatClock(84_850_000)).toBe("01:24.8");
  expect(formatClock(59_999_999)).toBe("00:59.9");
  expect(formatClock(6_000_000_000)).toBe("1:40:00.0");
  expect(formatClock(3_599_999_999)).toBe("59:59.9");
  expect(formatClock(3_600_000_000)).toBe("1:00:00.0");
  expect(formatClock(-5_000_000)).toBe("00:00.0");
});

test("an age is rounded to seconds, minutes or hours", () => {
  expect([0, 14_200_000, 99_000_000, 180_000_000, 7_200_000_000].map(formatAge)).toEqual([
    "0 s",
    "14 s",
    "99 s",
    "3 min",
    "2 h",
  ]);
});

test("an fsync latency is formatted in milliseconds, or as 'none yet' before the first fsync", () => {
  expect([0, 442, 11_164].map(formatFsyncLatency)).toEqual(["none yet", "0.4 ms", "11 ms"]);
});

test("a log index range is formatted as empty, a single index, or first to last", () => {
  expect(formatIndexRange(1, 0)).toBe("empty");
  expect(formatIndexRange(4, 4)).toBe("4");
  expect(formatIndexRange(1, 9)).toBe("1 to 9");
});
