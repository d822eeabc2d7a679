/** Places the messages that wait while time is frozen, so that each can be seen and clicked. */
import {
  SLOW_MOTION_DELAY_MS,
  linkKey,
  siteLatencyMs,
  type ClusterView,
} from "@raftarium/observer";
import { translate, vectorBetween } from "./geometry.ts";
import { laneLength, laneOf, pointAt } from "./lanes.ts";
import type { Lane, Point, Stage } from "./types.ts";

/** A message's position, and the fraction of its lane at which that position lies. */
interface Spot extends Point {
  readonly fraction: number;
}

/** The longest latency of a link without faults or sites. A simulated link takes up to 1 ms longer. */
const LATENCY_MS = SLOW_MOTION_DELAY_MS + 1;
/** The distance between two messages at scale 1, in pixels. */
const GAP = 27;
/** The margin at each end of a lane, as a fraction of its length. */
const MARGIN = 0.1;

/** Yields positions in order of preference: ahead on the lane, behind, and then in rows beside it. */
function* spotsNear(lane: Lane, wanted: number, gap: number): Generator<Spot> {
  const step = gap / 3 / laneLength(lane);
  const { aside } = vectorBetween(lane.from, lane.to);
  for (let row = 0; ; row += 1) {
    for (const direction of [step, -step]) {
      for (let fraction = wanted; fraction >= 0 && fraction <= 1; fraction += direction) {
        yield { ...translate(pointAt(lane, fraction), aside, row * gap), fraction };
      }
    }
  }
}

/**
 * Returns the positions of up to `countMax` held messages, by key. A position shows how much of the
 * flight is over, unless another message is already there.
 */
export function placeHeldMessages(
  view: ClusterView,
  { layout, bends }: Stage,
  countMax: number,
): ReadonlyMap<string, Spot> {
  const placed = new Map<string, Spot>();
  const gap = GAP * Math.max(layout.scale, 0.8);
  const flights = [...view.messages.values()].filter(({ held }) => held).slice(0, countMax);
  // The last to arrive is placed first, so that earlier messages are pushed toward the receiver.
  for (const flight of flights.toReversed().toSorted((a, b) => (b.leftUs ?? 0) - (a.leftUs ?? 0))) {
    const { source, target, leftUs = 0 } = flight;
    const key = linkKey(source, target);
    const lane = laneOf(layout, source, target, bends.get(key));
    if (lane === null) continue;
    const baseMs =
      view.sites === undefined
        ? LATENCY_MS + (view.extraDelayMs ?? 0)
        : siteLatencyMs(view.sites, source, target);
    const flightUs = 1000 * (baseMs + (view.links.get(key)?.delayMs ?? 0));
    const wanted = MARGIN + (1 - 2 * MARGIN) * Math.min(1, Math.max(0, 1 - leftUs / flightUs));
    const taken = [...placed.values()];
    for (const spot of spotsNear(lane, wanted, gap)) {
      if (taken.some(({ x, y }) => (x - spot.x) ** 2 + (y - spot.y) ** 2 < gap ** 2 - 1)) continue;
      placed.set(flight.key, spot);
      break;
    }
  }
  return placed;
}
