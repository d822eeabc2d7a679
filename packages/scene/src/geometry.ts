/** Vector helpers for directions and distances between points. */
import type { Point } from "./types.ts";

/**
 * Returns the distance between two points, the unit direction (`along`) and its left normal
 * (`aside`). The y axis points down.
 */
export function vectorBetween(from: Point, to: Point) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const along = { x: (to.x - from.x) / length, y: (to.y - from.y) / length };
  return { length, along, aside: { x: along.y, y: -along.x } };
}

export function translate(point: Point, direction: Point, by: number): Point {
  return { x: point.x + direction.x * by, y: point.y + direction.y * by };
}

/** Interpolates linearly between two points. */
export function interpolate(from: Point, to: Point, fraction: number): Point {
  return { x: from.x + (to.x - from.x) * fraction, y: from.y + (to.y - from.y) * fraction };
}
