/** Tests for fitting the legend on the stage. */
import { stageOf, type Size } from "@raftarium/scene";
import { expect, test } from "vitest";
import { clusterOf, entries } from "@raftarium/observer/testing";
import { legendVariant } from "./legend-layout.ts";

/** Sizes of the cluster drawing at common window sizes. */
const SIZES: readonly Size[] = [
  { width: 946, height: 430 },
  { width: 1066, height: 570 },
  { width: 1420, height: 745 },
];
/** The area that each legend variant covers, measured from the bottom-left corner. */
const COVERS = {
  all: { width: 24 + 214, height: 208 },
  shapes: { width: 24 + 160, height: 132 },
  none: { width: 0, height: 0 },
};

function stageWith(count: number, size: Size) {
  const nodes = Array.from({ length: count }, () => ({ entries: entries(1, 12) }));
  return stageOf(clusterOf(nodes), size);
}

for (let count = 1; count <= 9; count += 1) {
  test(`with ${count} nodes, the legend overlaps no node and no log strip`, () => {
    for (const size of SIZES) {
      const { layout, strips } = stageWith(count, size);
      const variant = legendVariant(layout, 90);
      const { width, height: covered } = COVERS[variant];
      const top = size.height - 18 - covered;
      for (const { x, y, height } of strips) {
        expect(x < width && y + height > top, `strip at ${x}, ${y} of ${size.width}`).toBe(false);
      }
      for (const { x, y } of layout.positions.values()) {
        const [left, bottom] = [x - layout.timerRadius, y + layout.timerRadius];
        expect(left < width && bottom > top, `node at ${x}, ${y} of ${size.width}`).toBe(false);
      }
    }
  });
}

test("the full legend fits next to five nodes, the compact one next to nine, and none on a phone", () => {
  const size = { width: 1066, height: 570 };
  expect(legendVariant(stageWith(5, size).layout, 90)).toBe("all");
  expect(legendVariant(stageWith(9, size).layout, 90)).toBe("shapes");
  expect(legendVariant(stageWith(5, { width: 390, height: 470 }).layout, 90)).toBe("none");
});
