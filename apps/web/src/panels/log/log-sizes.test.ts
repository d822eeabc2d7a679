/** Tests for the dimensions of the log table. */
import { expect, test } from "vitest";
import { logColumnsFor, logSizesFor } from "./log-sizes.ts";

test("five log rows fit the available height without scrolling", () => {
  for (let height = 112; height < 270; height += 1) {
    const { headHeight, rowHeight } = logSizesFor(5, height);
    expect(headHeight + 5 * rowHeight).toBeLessThan(height);
  }
});

test("a full table has room for a remark after its last entry at every width", () => {
  const table = { firstIndex: 1, lastIndex: 50, anchorIndex: 50 };
  for (let width = 500; width < 1300; width += 1) {
    const { autoLeft, cellWidth } = logColumnsFor(table, width, false);
    expect(autoLeft + width - 50 * cellWidth).toBeGreaterThan(150);
  }
});

test("the table keeps the commit index in view, however many entries follow it", () => {
  for (let lastIndex = 50; lastIndex < 200; lastIndex += 1) {
    const { autoLeft, cellWidth } = logColumnsFor(
      { firstIndex: 1, lastIndex, anchorIndex: 50 },
      780,
      false,
    );
    expect(49 * cellWidth).toBeGreaterThanOrEqual(autoLeft);
    expect(50 * cellWidth).toBeLessThan(autoLeft + 780);
  }
});
