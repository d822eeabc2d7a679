/** Tests for the dimensions of the log table. */
import { expect, test } from "vitest";
import { logColumnsFor, logSizesFor } from "./log-sizes.ts";

test("five log rows fit the available height without scrolling", () => {
  for (let height = 112; height < 270; height += 1) {
    const { headHeight, rowHeight } = logSizesFor(5, height);
    expect(headHeight + 5 * rowHeight).toBeLessThan(height);
  }
});

test.each([11, 23])(
  "a full table with texts of %i characters shows its last entry and a remark",
  (textLength) => {
    const table = {
      firstIndex: 1,
      lastIndex: 50,
      anchorIndex: 50,
      lastChangeIndex: 50,
      textLength,
    };
    for (let width = 280; width < 1300; width += 1) {
      const { autoLeft, cellWidth } = logColumnsFor(table, width, false);
      expect(autoLeft + width - 50 * cellWidth).toBeGreaterThan(150);
      expect(49 * cellWidth).toBeGreaterThanOrEqual(autoLeft);
    }
  },
);

test("the table keeps the commit index in view, however many entries follow it", () => {
  for (let lastIndex = 50; lastIndex < 200; lastIndex += 1) {
    const { autoLeft, cellWidth } = logColumnsFor(
      { firstIndex: 1, lastIndex, anchorIndex: 50, lastChangeIndex: lastIndex, textLength: 11 },
      780,
      false,
    );
    expect(49 * cellWidth).toBeGreaterThanOrEqual(autoLeft);
    expect(50 * cellWidth).toBeLessThan(autoLeft + 780);
  }
});

test("checkpoints do not push the last command out of view", () => {
  const table = { firstIndex: 1, lastIndex: 54, anchorIndex: 54, lastChangeIndex: 50 };
  const { autoLeft, cellWidth } = logColumnsFor({ ...table, textLength: 23 }, 780, false);
  expect(autoLeft).toBe(49 * cellWidth);
});
