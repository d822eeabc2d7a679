/**
 * Geometry of lanes. Each direction of a link has its own lane, offset to the left of the direction
 * of travel, so that a request and its reply do not overlap. A delayed lane bends outwards and is
 * longer.
 */
import { translate, vectorBetween, interpolate } from "./geometry.ts";
import type { Lane, Layout, NodeId, Point } from "./types.ts";

/**
 * Half the distance between the two parallel paths that show a link's directions, in pixels at
 * scale 1.
 */
const LANE_OFFSET = 7;
/** The gap between a node's timer arc and the end of a link, in pixels. */
const RIM = 13;

export function laneOf(layout: Layout, source: NodeId, target: NodeId, bend = 0): Lane | null {
  const a = layout.positions.get(source);
  const b = layout.positions.get(target);
  if (a === undefined || b === undefined) return null;
  const { length, along, aside } = vectorBetween(a, b);
  const offset = LANE_OFFSET * Math.max(layout.scale, 0.6);
  const rim = Math.min(layout.timerRadius + RIM, length / 2 - 1);
  const from = translate(translate(a, along, rim), aside, offset);
  const to = translate(translate(b, along, -rim), aside, offset);
  return {
    from,
    to,
    bend: bend === 0 ? null : translate(interpolate(from, to, 0.5), aside, bend * 2),
  };
}

/** Returns the point at a fraction (0 to 1) of a message's path. */
export function pointAt(lane: Lane, fraction: number): Point {
  const { from, to, bend } = lane;
  const rest = 1 - fraction;
  if (bend === null) {
    return { x: from.x * rest + to.x * fraction, y: from.y * rest + to.y * fraction };
  }
  const [p, q, r] = [rest * rest, 2 * rest * fraction, fraction * fraction];
  return {
    x: p * from.x + q * bend.x + r * to.x,
    y: p * from.y + q * bend.y + r * to.y,
  };
}

/**
 * Returns the direction of travel, in radians, at a given fraction of the path between two nodes.
 */
export function angleAt(lane: Lane, fraction: number): number {
  const { from, to, bend } = lane;
  if (bend === null) return Math.atan2(to.y - from.y, to.x - from.x);
  const x = (1 - fraction) * (bend.x - from.x) + fraction * (to.x - bend.x);
  const y = (1 - fraction) * (bend.y - from.y) + fraction * (to.y - bend.y);
  return Math.atan2(y, x);
}

export function laneLength(lane: Lane): number {
  const { from, to, bend } = lane;
  const chord = Math.hypot(to.x - from.x, to.y - from.y);
  if (bend === null) return chord;
  const legs =
    Math.hypot(bend.x - from.x, bend.y - from.y) + Math.hypot(to.x - bend.x, to.y - bend.y);
  // Gravesen's approximation of the length of a quadratic Bézier curve.
  return (2 * chord + legs) / 3;
}

/**
 * Returns the fraction of a path at which it first comes within `radius` of a point, or null if it
 * never does.
 */
export function fractionEnteringCircle(lane: Lane, center: Point, radius: number): number | null {
  for (let step = 0; step <= 60; step += 1) {
    const at = pointAt(lane, step / 60);
    if (Math.hypot(at.x - center.x, at.y - center.y) <= radius) return step / 60;
  }
  return null;
}

/**
 * Returns the fraction of a path at which it crosses the line through `a` and `b`, or null if it
 * does not.
 */
export function fractionCrossingLine(lane: Lane, a: Point, b: Point): number | null {
  const side = (point: Point) => (b.x - a.x) * (point.y - a.y) - (b.y - a.y) * (point.x - a.x);
  let before = side(pointAt(lane, 0));
  for (let step = 1; step <= 60; step += 1) {
    const now = side(pointAt(lane, step / 60));
    if (Math.sign(now) !== Math.sign(before)) {
      return (step - 1 + before / (before - now)) / 60;
    }
    before = now;
  }
  return null;
}
