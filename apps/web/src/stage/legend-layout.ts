/** Determines how much of the legend fits in the cluster drawing without covering anything. */
import { STRIP_CELLS, type Layout, type NodePosition, type Size } from "@raftarium/scene";

export type LegendVariant = "all" | "shapes" | "none";

/** The sizes of the full and the compact legend, including margins, in pixels. */
const ALL: Size = { width: 238, height: 232 };
const SHAPES: Size = { width: 196, height: 150 };
/** The legend is hidden if the cluster drawing is narrower than this. */
const STAGE_WIDTH_MIN = 700;
/**
 * The extent of a node's label (name, status and log strip) when placed below or beside the node.
 */
const LABEL_BELOW = 62;
const LABEL_BESIDE = 24;
const CELL = 10;

interface Extent {
  readonly left: number;
  readonly bottom: number;
}

/** Returns how far a node and its label extend to the left and downwards. */
function extentsOf(
  { x, y, labelSide }: NodePosition,
  { timerRadius, scale }: Layout,
): readonly Extent[] {
  const beside = labelSide === "left" || labelSide === "right";
  const strip = STRIP_CELLS * CELL * Math.max(scale, 0.85);
  const disc = { left: x - timerRadius - 20, bottom: y + timerRadius };
  if (!beside) return [{ ...disc, bottom: disc.bottom + LABEL_BELOW }];
  const left = labelSide === "left" ? x - timerRadius - 14 - strip : x;
  return [disc, { left, bottom: y + LABEL_BESIDE }];
}

/** Half the height of a client row, plus a margin. */
const CLIENT_CLEARANCE = 34;

/**
 * Returns the largest legend variant that fits.
 * @param lastClientY the y coordinate of the last client row above the legend, or 0 if there is
 *   none.
 */
export function legendVariant(layout: Layout, lastClientY: number): LegendVariant {
  const { size, positions, hasColumn } = layout;
  if (size.width < STAGE_WIDTH_MIN) return "none";
  const below = hasColumn ? size.height - lastClientY - CLIENT_CLEARANCE : Infinity;
  const extents = [...positions.values()].flatMap((position) => extentsOf(position, layout));
  const fits = ({ width, height }: Size): boolean =>
    below >= height &&
    extents.every(({ left, bottom }) => left >= width || size.height - bottom >= height);
  if (fits(ALL)) return "all";
  return fits(SHAPES) ? "shapes" : "none";
}
