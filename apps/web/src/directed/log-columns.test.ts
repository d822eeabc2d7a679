/** Tests the choice of columns for the large logs. */
import { expect, test } from "vitest";
import { logColumnsOf } from "./log-columns.ts";

function columns(ends: readonly number[], marked: readonly number[], countMax: number): string {
  return logColumnsOf(
    ends.map((lastIndex) => ({ lastIndex })),
    marked,
    1,
    countMax,
  )
    .map(({ from, to }) => (from === to ? from : `${from}-${to}`))
    .join(" ");
}

test("logs that fit get a column for every index", () => {
  expect(columns([2, 5], [], 5)).toBe("1 2 3 4 5");
});

test("long logs keep the marked index and the end of each log", () => {
  expect(columns([3, 5000], [70], 7)).toBe("1-2 3 4-69 70 71-4998 4999 5000");
});
