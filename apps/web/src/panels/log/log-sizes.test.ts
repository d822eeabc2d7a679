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
      narrowIndexes: [],
      lastChangeIndex: 50,
      textLength,
    };
    for (let width = 280; width < 1300; width += 1) {
      const { autoLeft, scale } = logColumnsFor(table, width, false);
      const { cellWidth } = scale;
      expect(autoLeft + width - 50 * cellWidth).toBeGreaterThan(150);
      expect(49 * cellWidth).toBeGreaterThanOrEqual(autoLeft);
    }
  },
);

test("the table keeps the commit index in view, however many entries follow it", () => {
  for (let lastIndex = 50; lastIndex < 200; lastIndex += 1) {
    const {
      autoLeft,
      scale: { cellWidth },
    } = logColumnsFor(
      {
        narrowIndexes: [],
        firstIndex: 1,
        lastIndex,
        anchorIndex: 50,
        lastChangeIndex: lastIndex,
        textLength: 11,
      },
      780,
      false,
    );
    expect(49 * cellWidth).toBeGreaterThanOrEqual(autoLeft);
    expect(50 * cellWidth).toBeLessThan(autoLeft + 780);
  }
});

test.each([252, 400, 780])(
  "at %i pixels, the last command stays in view with the bookkeeping of a failover",
  (width) => {
    const narrowIndexes = [47, 48, 51, 52, 53, 54, 55];
    const table = { firstIndex: 1, lastIndex: 55, anchorIndex: 55, lastChangeIndex: 50 };
    const { autoLeft, scale } = logColumnsFor(
      { ...table, narrowIndexes, textLength: 23 },
      width,
      width < 300,
    );
    expect(scale.leftOf(50)).toBeGreaterThanOrEqual(autoLeft);
    expect(scale.leftOf(56)).toBeLessThanOrEqual(autoLeft + width);
    for (let index = 1; index < 60; index += 1)
      expect([0, 21].map((at) => scale.indexAt(scale.leftOf(index) + at))).toEqual([index, index]);
  },
);
