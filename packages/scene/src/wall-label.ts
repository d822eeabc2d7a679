/**
 * Positions the label of a partition's dotted barrier near one of its ends, avoiding the dots, the
 * nodes, their labels and their explanatory texts.
 */
import { vectorBetween } from "./geometry.ts";
import { LABEL_HEIGHT, WIDE_STAGE_WIDTH } from "./layout.ts";
import type { Layout, NodePosition, Point } from "./types.ts";

interface Box {
  readonly x: number;
  readonly y: number;
  readonly halfWidth: number;
  readonly halfHeight: number;
}

/** The half size of the label "cut off", including padding. */
const LABEL = { halfWidth: 25, halfHeight: 9 };
const NAME_HALF_WIDTH = 50;
const NOTE_HALF_HEIGHT = 9;
const NOTE_BESIDE = { halfWidth: 68, halfHeight: 23 };
/**
 * The penalty for overlapping the area reserved for a node's explanatory text. It is low because
 * most nodes show no such text.
 */
const NOTE_WEIGHT = 0.01;
/** The gap between the end of a partition's barrier and the edge of its label. */
const LABEL_GAP = 5;
const DIRECTIONS: readonly Point[] = [0, -1, 1, -2, 2, -3, 3, 4].map((eighth) => ({
  x: Math.cos((eighth * Math.PI) / 4),
  y: Math.sin((eighth * Math.PI) / 4),
}));

/** Returns the area of the intersection of two boxes. */
function overlap(a: Box, b: Box): number {
  const width = a.halfWidth + b.halfWidth - Math.abs(a.x - b.x);
  const height = a.halfHeight + b.halfHeight - Math.abs(a.y - b.y);
  return Math.max(0, width) * Math.max(0, height);
}

/** Returns the bounding boxes of a node and its label. */
function boxesOf(layout: Layout, { x, y, labelSide }: NodePosition): readonly Box[] {
  const { timerRadius } = layout;
  const node = { x, y, halfWidth: timerRadius, halfHeight: timerRadius };
  const side = labelSide === "left" || labelSide === "above" ? -1 : 1;
  const beside = labelSide === "left" || labelSide === "right";
  const name = {
    x: beside ? x + side * (timerRadius + NAME_HALF_WIDTH) : x,
    y: beside ? y : y + side * (timerRadius + LABEL_HEIGHT / 2),
    halfWidth: NAME_HALF_WIDTH,
    halfHeight: LABEL_HEIGHT / 2,
  };
  return [node, name];
}

/**
 * Returns half the width of the longest explanatory text above or below a node's name, in pixels.
 * These texts are shorter in a narrow drawing.
 */
export function noteHalfWidth({ width }: Layout["size"]): number {
  return width < WIDE_STAGE_WIDTH ? 50 : 106;
}

/** Returns the area next to a node's label in which the web UI explains why the node is blocked. */
function noteOf({ timerRadius, size }: Layout, { x, y, labelSide }: NodePosition): Box {
  const side = labelSide === "left" || labelSide === "above" ? -1 : 1;
  if (labelSide === "left" || labelSide === "right") {
    const middle = x + side * (timerRadius + 12 + NOTE_BESIDE.halfWidth);
    return { x: middle, y: y + LABEL_HEIGHT / 2 + NOTE_BESIDE.halfHeight, ...NOTE_BESIDE };
  }
  const middle = y + side * (timerRadius + LABEL_HEIGHT + NOTE_HALF_HEIGHT);
  return { x, y: middle, halfWidth: noteHalfWidth(size), halfHeight: NOTE_HALF_HEIGHT };
}

/** Returns the label position with the least overlap, as the midpoint of the text's baseline. */
export function wallLabelPosition(layout: Layout, dots: readonly Point[]): Point {
  const { width, height } = layout.size;
  const taken = [
    ...dots.map((dot) => ({ ...dot, halfWidth: 2, halfHeight: 2 })),
    ...[...layout.positions.values()].flatMap((position) => boxesOf(layout, position)),
  ];
  const notes = [...layout.positions.values()].map((position) => noteOf(layout, position));
  let best: Point = { x: 0, y: 0 };
  let least = Infinity;
  const ends = [
    [dots[0], dots[1]],
    [dots.at(-1), dots.at(-2)],
  ] as const;
  for (const [end, before] of ends) {
    if (end === undefined || before === undefined) continue;
    const { along: on } = vectorBetween(before, end);
    for (const turn of DIRECTIONS) {
      const direction = { x: on.x * turn.x - on.y * turn.y, y: on.x * turn.y + on.y * turn.x };
      const x = end.x + direction.x * (LABEL_GAP + LABEL.halfWidth);
      const y = end.y + direction.y * (LABEL_GAP + LABEL.halfHeight);
      const box = { x, y, ...LABEL };
      const outside =
        Math.abs(x - width / 2) > width / 2 - LABEL.halfWidth ||
        Math.abs(y - height / 2) > height / 2 - LABEL.halfHeight;
      const over = (boxes: readonly Box[]): number =>
        boxes.reduce((sum, other) => sum + overlap(box, other), 0);
      const covered = (outside ? 1e5 : 0) + over(taken) + NOTE_WEIGHT * over(notes);
      if (covered < least) [least, best] = [covered, { x, y: y + 4 }];
    }
  }
  return best;
}
