/** Tests for the dimensions of the log table. */
import { expect, test } from "vitest";
import { hasLegend, logSizesFor } from "./log-sizes.ts";

/** Pixel heights of the legend with its margins, and of a marker below the last row. */
const [LEGEND, MARK] = [23, 1];

test("five log rows, and the legend if shown, fit the available height without scrolling", () => {
  for (let height = 170; height < 260; height += 1) {
    const sizes = logSizesFor(5, height);
    const rows = sizes.headHeight + 5 * sizes.rowHeight + MARK;
    if (hasLegend(5, height, sizes)) expect(rows + LEGEND).toBeLessThanOrEqual(height);
    else expect(rows).toBeLessThanOrEqual(height);
  }
});
