/** Tests which drops in the rate of writes are significant. */
import { expect, test } from "vitest";
import { SECOND_US } from "./concern.ts";
import { findWriteShortfall, type WriteSample } from "./write-rate.ts";

/** Returns 10 s with `count` writes, in evenly spaced batches. */
function sample(count: number, batchSize = 1): WriteSample {
  const durationUs = 10 * SECOND_US;
  const timeUs = (_: unknown, at: number) => ((at - (at % batchSize)) * durationUs) / count;
  return { durationUs, timesUs: Array.from({ length: count }, timeUs) };
}

test.each([
  ["a third of regular writes", sample(30), sample(20), true],
  ["a fifth of regular writes", sample(30), sample(24), true],
  ["a tenth of regular writes", sample(300), sample(270), false],
  ["one of a few writes", sample(3), sample(2), false],
  ["one of two batches", sample(100, 50), sample(50, 50), false],
  ["the only batch", sample(100, 100), sample(0), false],
  ["nothing", sample(0), sample(0), false],
])("the loss of %s is significant only beyond the noise", (_, steady, faulty, isSignificant) => {
  expect(findWriteShortfall([[steady, faulty]]) !== null).toBe(isSignificant);
});

test("writes that move to another process are not lost", () => {
  expect(
    findWriteShortfall([
      [sample(30), sample(10)],
      [sample(30), sample(50)],
    ]),
  ).toBeNull();
});
