/** Positions the label of a partition's dotted wall near one of its ends, where it covers nothing. */
import {
  dotBox,
  isInsideDrawing,
  labelBoxes,
  nodeBox,
  overlapArea,
  textBox,
  type Box,
} from "./boxes.ts";
import { vectorBetween } from "./geometry.ts";
import { pointsAround } from "./sites/polygons.ts";
import type { Label, Layout, Point, WallMark } from "./types.ts";

/** The gaps that are tried between the end of a wall and the edge of its label. */
const GAPS = [5, 16, 30];
const DIRECTIONS: readonly Point[] = [0, -1, 1, -2, 2, -3, 3, 4].map((eighth) => ({
  x: Math.cos((eighth * Math.PI) / 4),
  y: Math.sin((eighth * Math.PI) / 4),
}));

/**
 * Returns the candidate positions of a wall's label: its initial position, and then positions
 * around the wall's ends.
 */
function candidatesFor(label: Label, dots: readonly Point[]): readonly Label[] {
  const { halfWidth, halfHeight } = textBox(label);
  const ends = [
    [dots[0], dots[1]],
    [dots.at(-1), dots.at(-2)],
  ] as const;
  const around = GAPS.flatMap((gap) =>
    ends.flatMap(([end, before]) => {
      if (end === undefined || before === undefined) return [];
      const { along } = vectorBetween(before, end);
      return DIRECTIONS.map((turn) => ({
        ...label,
        x: end.x + (along.x * turn.x - along.y * turn.y) * (gap + halfWidth),
        y: end.y + (along.x * turn.y + along.y * turn.x) * (gap + halfHeight) + 4,
      }));
    }),
  );
  return [label, ...around];
}

/** Moves each wall's label to a free position, and omits a label for which there is none. */
export function placeWallLabels(layout: Layout, walls: readonly WallMark[]): readonly WallMark[] {
  const taken: Box[] = [
    ...[...layout.positions.values()].map((at) => nodeBox(layout, at)),
    ...labelBoxes(layout),
    ...(layout.sites ?? []).flatMap(({ corners, radius }) =>
      pointsAround(corners, radius, 8).map(dotBox),
    ),
    ...walls.flatMap(({ dots }) => dots.map(dotBox)),
  ];
  const isFree = (box: Box) =>
    isInsideDrawing(layout, box) && taken.every((other) => overlapArea(box, other) === 0);
  return walls.map((wall) => {
    if (wall.label === null) return wall;
    const scaled = { ...wall.label, textScale: layout.textScale };
    const label = candidatesFor(scaled, wall.dots).find((each) => isFree(textBox(each)));
    if (label !== undefined) taken.push(textBox(label));
    return { ...wall, label: label ?? null };
  });
}
