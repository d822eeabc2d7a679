import { expect, test } from "vitest";
import { hasLegend, sizesFor } from "./log-sizes.ts";

/** Of the legend's line with its margins, and of a mark below the last row, pixels. */
const [LEGEND, MARK] = [23, 1];

test("where five rows and the legend have room, nothing has to be scrolled", () => {
  for (let height = 170; height < 260; height += 1) {
    const sizes = sizesFor(5, height);
    const rows = sizes.headHeight + 5 * sizes.rowHeight + MARK;
    if (hasLegend(5, height, sizes)) expect(rows + LEGEND).toBeLessThanOrEqual(height);
    else expect(rows).toBeLessThanOrEqual(height);
  }
});
