/** Geometry of convex polygons. A site's outline runs at a fixed distance around one. */
import { range } from "d3-array";
import { polygonHull } from "d3-polygon";
import type { Box } from "../boxes.ts";
import { translate, vectorBetween } from "../geometry.ts";
import type { Point } from "../types.ts";

/** The corners of a convex polygon in clockwise order. A line or a single point also qualifies. */
export type Polygon = readonly Point[];

const directionAt = (angle: number): Point => ({ x: Math.cos(angle), y: Math.sin(angle) });
/** The axes that measure the distance between two corners, to within 2 %. */
const CORNER_AXES = range(8).map((step) => directionAt((step * Math.PI) / 8));

export function cornersOf({ x, y, halfWidth, halfHeight }: Box): Polygon {
  return [
    { x: x - halfWidth, y: y - halfHeight },
    { x: x + halfWidth, y: y - halfHeight },
    { x: x + halfWidth, y: y + halfHeight },
    { x: x - halfWidth, y: y + halfHeight },
  ];
}

export function hullOf(points: readonly Point[]): Polygon {
  // Rounding keeps floating-point noise from adding corners to a straight edge.
  const hull = polygonHull(points.map(({ x, y }) => [Math.round(x), Math.round(y)]));
  return hull?.map(([x, y]) => ({ x, y })).toReversed() ?? points;
}

/** Returns true if two polygons are at least `distance` apart, by the separating axis test. */
export function areApart(a: Polygon, b: Polygon, distance: number): boolean {
  const separates = (axis: Point): boolean => {
    let [low, high] = [Infinity, -Infinity];
    for (const from of a) {
      for (const to of b) {
        const offset = (to.x - from.x) * axis.x + (to.y - from.y) * axis.y;
        low = Math.min(low, offset);
        high = Math.max(high, offset);
      }
    }
    return low >= distance || high <= -distance;
  };
  const hasSeparatingEdge = (polygon: Polygon): boolean =>
    polygon.some((corner, at) => separates(vectorBetween(polygon.at(at - 1)!, corner).aside));
  return CORNER_AXES.some(separates) || hasSeparatingEdge(a) || hasSeparatingEdge(b);
}

/** Returns evenly spaced points of the curve that runs at `distance` around a polygon. */
export function pointsAround(
  polygon: Polygon,
  distance: number,
  spacing: number,
): readonly Point[] {
  const points: Point[] = [];
  let offset = 0;
  for (const [at, corner] of polygon.entries()) {
    const before = vectorBetween(polygon.at(at - 1)!, corner).aside;
    const { aside, along, length } = vectorBetween(corner, polygon[(at + 1) % polygon.length]!);
    const start = Math.atan2(before.y, before.x);
    const arc = distance * Math.acos(Math.min(1, before.x * aside.x + before.y * aside.y));
    for (; offset < arc + length; offset += spacing) {
      points.push(
        offset < arc
          ? translate(corner, directionAt(start + offset / distance), distance)
          : translate(translate(corner, aside, distance), along, offset - arc),
      );
    }
    offset -= arc + length;
  }
  return points;
}
