/** Tests for the dimensions of the log table. */
import { expect, test } from "vitest";
import { logSizesFor } from "./log-sizes.ts";

test("five log rows fit the available height without scrolling", () => {
  for (let height = 112; height < 270; height += 1) {
    const { headHeight, rowHeight } = logSizesFor(5, height);
    expect(headHeight + 5 * rowHeight).toBeLessThan(height);
  }
});
