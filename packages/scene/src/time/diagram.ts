/**
 * Lays out the space-time diagram. This pure function runs on every frame, so it finds visible
 * items by binary search on time and aggregates messages that are too many to draw individually.
 */
import type { MessageFlight, RequestView } from "@raftarium/observer";
import { bisector } from "d3-array";
import type { NodeId, Point } from "../types.ts";
import {
  MESSAGE_FAMILIES,
  messageFamilyOf,
  isSameState,
  type MessageFamily,
  type EndedFlights,
  type NodeSpan,
} from "./segment.ts";
import type {
  ArrowMark,
  BarMark,
  Diagram,
  DiagramInput,
  TimelinePosition,
  RequestMark,
  TickMark,
  TimeWindow,
} from "./types.ts";

/** The maximum number of arrows. More would be unreadable. */
const ARROWS_MAX = 1200;
const REQUESTS_MAX = 80;
/** The distance between the time diagram's tick marks, in pixels. */
const TICK_GAP = 4;
/** The gap between a node's timeline and the ends of arrows in the time diagram. */
const RIM = 5;
/** The fraction of its path at which a lost message's arrow ends. */
const LOST_AT = 0.84;
/** The maximum fraction of its path that is drawn for a message that is still in flight. */
const FLYING_AT_MAX = 0.9;
/** The flight time to assume until the receiver reports a message's due time. */
const FLIGHT_US = 300_000;
/** The x coordinate at which the time diagram clips bars that start to the left of the viewport. */
const OUTSIDE = -40;

export function timeToX({ fromUs, toUs }: TimeWindow, width: number, us: number): number {
  return ((us - fromUs) / (toUs - fromUs)) * width;
}

/**
 * Returns the time diagram's horizontal timelines: the nodes from top to bottom, followed by the
 * clients (id 0).
 */
export function timelinePositionsOf(
  nodeIds: readonly NodeId[],
  height: number,
  hasClients = true,
): readonly TimelinePosition[] {
  const ids = hasClients ? [...nodeIds, 0] : nodeIds;
  const gap = height / Math.max(1, ids.length);
  return ids.map((nodeId, at) => ({ nodeId, y: Math.round((at + 0.5) * gap) }));
}

/**
 * Returns the periods in which a node's state was constant, across all segments of the time
 * diagram. A period that continues across a segment boundary is merged into one.
 */
function spansOf({ segments }: DiagramInput, nodeId: NodeId): readonly NodeSpan[] {
  const joined: NodeSpan[] = [];
  let boundaryUs = -Infinity;
  for (const { spans, fromUs, toUs } of segments) {
    const last = joined.at(-1);
    const isGap = fromUs > boundaryUs;
    if (last?.toUs === null && isGap) joined[joined.length - 1] = { ...last, toUs: boundaryUs };
    for (const [at, span] of (spans.get(nodeId) ?? []).entries()) {
      const before = joined.at(-1);
      if (at === 0 && before?.toUs === null) {
        const isSame = isSameState(before, span) && before.reach === span.reach;
        joined[joined.length - 1] = { ...before, toUs: isSame ? span.toUs : span.fromUs };
        if (isSame) continue;
      }
      joined.push(span);
    }
    boundaryUs = toUs;
  }
  return joined;
}

/**
 * Returns the periods in which a node was the leader before the first loaded segment of the time
 * diagram. No other details are loaded for that time.
 */
function ledBefore({ segments, bands, nowUs }: DiagramInput, nodeId: NodeId): readonly NodeSpan[] {
  const untilUs = segments[0]?.fromUs ?? nowUs;
  return bands
    .filter(({ leaderId, fromUs }) => leaderId === nodeId && fromUs < untilUs)
    .map(({ fromUs, toUs, term }) => {
      const state = { role: "leader", health: "running", reach: "all" } as const;
      return { nodeId, fromUs, toUs: Math.min(toUs ?? untilUs, untilUs), term, ...state };
    });
}

/** The diagram's input, together with the mappings from times and nodes to coordinates. */
interface Frame extends DiagramInput {
  readonly lanes: readonly TimelinePosition[];
  readonly x: (us: number) => number;
  readonly ys: ReadonlyMap<NodeId, number>;
}

function barsOf(frame: Frame): readonly BarMark[] {
  const { lanes, x: xAt, size, nowUs } = frame;
  const bars: BarMark[] = [];
  for (const { nodeId, y } of lanes) {
    for (const span of [...ledBefore(frame, nodeId), ...spansOf(frame, nodeId)]) {
      const from = xAt(span.fromUs);
      const to = Math.min(size.width - OUTSIDE, xAt(span.toUs ?? nowUs));
      if (to < 0 || from > size.width) continue;
      const x = Math.max(OUTSIDE, from);
      const before = bars.at(-1)?.span;
      const isNew = before?.nodeId !== nodeId || !isSameState(before, span);
      bars.push({ span, x, y, width: Math.max(0, to - x), begins: from >= 0, isNew });
    }
  }
  return bars;
}

const endOf = ({ endedAtUs }: MessageFlight): number => endedAtUs ?? 0;

/**
 * Returns the index range of the messages that ended within the visible time window or up to
 * `laterUs` after it.
 */
function rangeOf({ flights }: EndedFlights, { fromUs, toUs }: TimeWindow, laterUs = 0) {
  const byEnd = bisector(endOf);
  const first = byEnd.left(flights, fromUs);
  return [first, byEnd.left(flights, toUs + laterUs, first)] as const;
}

/** Returns a message's arrow, or null if the message is outside the window or filtered out. */
function arrowOf(flight: MessageFlight, family: MessageFamily, frame: Frame): ArrowMark | null {
  const { window, x, ys, nowUs, nodeId, isFound } = frame;
  const { source, target, sentAtUs, endedAtUs, end, dueAtUs } = flight;
  const [fromY, toY] = [ys.get(source), ys.get(target)];
  if (sentAtUs > window.toUs || fromY === undefined || toY === undefined) return null;
  if (nodeId !== null && source !== nodeId && target !== nodeId) return null;
  const side = Math.sign(toY - fromY);
  const from = { x: x(sentAtUs), y: fromY + side * RIM };
  const atUs = endedAtUs ?? Math.max(sentAtUs, nowUs);
  const expectedUs = Math.max(1, (dueAtUs ?? sentAtUs + FLIGHT_US) - sentAtUs);
  const flown = end === null ? Math.min(FLYING_AT_MAX, (atUs - sentAtUs) / expectedUs) : LOST_AT;
  const fraction = end === "received" ? 1 : flown;
  const to = { x: x(atUs), y: from.y + (toY - side * RIM - from.y) * fraction };
  const fate = end === "received" ? "arrived" : end === null ? "flying" : "lost";
  return { flight, family, from, to, fate, faint: isFound !== null && !isFound(flight) };
}

/**
 * Returns the time diagram's tick marks, each of which counts the items in a bucket of TICK_GAP
 * pixels. A binary search skips from one bucket to the next.
 */
function ticksOf<Item>(
  lists: readonly (readonly Item[])[],
  atUs: (item: Item) => number,
  { family, y }: Pick<TickMark, "family" | "y">,
  { window, size, x }: Frame,
): readonly TickMark[] {
  const gapUs = ((window.toUs - window.fromUs) / size.width) * TICK_GAP;
  // Align buckets to absolute time, so that the ticks do not jitter as the window scrolls.
  const firstUs = Math.floor(window.fromUs / gapUs) * gapUs;
  const counts = new Map<number, number>();
  const byTime = bisector(atUs);
  for (const items of lists) {
    for (let at = byTime.left(items, firstUs); at < items.length;) {
      const slot = Math.floor((atUs(items[at] as Item) - firstUs) / gapUs);
      if (firstUs + slot * gapUs > window.toUs) break;
      const next = Math.max(at + 1, byTime.left(items, firstUs + (slot + 1) * gapUs, at));
      counts.set(slot, (counts.get(slot) ?? 0) + next - at);
      at = next;
    }
  }
  return [...counts].map(([slot, count]) => {
    return { family, count, x: x(firstUs + (slot + 0.5) * gapUs), y };
  });
}

const identity = (us: number): number => us;
const finishTimeOf = ({ finishedAtUs }: RequestView): number => finishedAtUs ?? 0;
const byFinishTime = bisector(finishTimeOf);

/**
 * Returns the requests that finished in the window or are in flight, or null if there are too many
 * to draw individually.
 */
function visibleRequests({ segments, window }: Frame): readonly RequestView[] | null {
  const found: RequestView[] = [];
  for (const { requests } of segments) {
    const first = byFinishTime.left(requests, window.fromUs);
    const after = byFinishTime.left(requests, window.toUs, first);
    if (found.length + after - first > REQUESTS_MAX) return null;
    // Include some requests that finished after the visible time window, because they may have
    // started within it.
    found.push(...requests.slice(first, after + REQUESTS_MAX));
  }
  const flying = segments.at(-1)?.inFlight().requests.values() ?? [];
  return [...found, ...[...flying].filter(({ outcome }) => outcome === null)];
}

function requestMarks(requests: readonly RequestView[], frame: Frame): readonly RequestMark[] {
  const { window, x, ys, nowUs, nodeId } = frame;
  const y = ys.get(0) ?? 0;
  return requests.flatMap((request) => {
    const nodeY = ys.get(request.nodeId);
    if (nodeY === undefined || request.startedAtUs > window.toUs) return [];
    if (nodeId !== null && request.nodeId !== nodeId) return [];
    const from = { x: x(request.startedAtUs), y };
    return [{ request, nodeY, from, to: { x: x(request.finishedAtUs ?? nowUs), y } }];
  });
}

export function diagramOf(input: DiagramInput): Diagram {
  const { size, window, nodeIds, families, segments, pinned } = input;
  const isPinned = ({ key }: MessageFlight): boolean => pinned?.has(key) === true;
  const lanes = timelinePositionsOf(nodeIds, size.height, input.hasClients);
  const ys = new Map(lanes.map(({ nodeId, y }) => [nodeId, y]));
  const frame: Frame = { ...input, lanes, ys, x: (us) => timeToX(window, size.width, us) };
  const arrows: ArrowMark[] = [];
  const ticks: TickMark[] = [];
  const drawn = new Set<MessageFamily>();
  const add = (family: MessageFamily) => (flight: MessageFlight) => {
    const arrow = arrowOf(flight, family, frame);
    if (arrow !== null) arrows.push(arrow);
  };
  let arrowBudget = ARROWS_MAX;
  for (const family of MESSAGE_FAMILIES) {
    const flown = segments.map((segment) => segment.flown[family]);
    const ranges = flown.map((each) => rangeOf(each, window));
    const count = ranges.reduce((sum, [first, after]) => sum + after - first, 0);
    if (families.has(family) && count <= arrowBudget) {
      arrowBudget -= count;
      drawn.add(family);
      // Include messages that were sent within the visible time window but ended after it.
      for (const each of flown) {
        each.flights.slice(...rangeOf(each, window, each.longestUs)).forEach(add(family));
      }
      continue;
    }
    for (const each of pinned?.size ? flown : []) {
      const visible = each.flights.slice(...rangeOf(each, window, each.longestUs));
      visible.filter(isPinned).forEach(add(family));
    }
    for (const { nodeId, y } of lanes) {
      const arrivals = flown.map((each) => each.arrivals.get(nodeId) ?? []);
      ticks.push(...ticksOf(arrivals, identity, { family, y }, frame));
    }
  }
  // Add the messages that are in flight at the end of the last visible segment.
  for (const flight of segments.at(-1)?.inFlight().messages.values() ?? []) {
    const family = messageFamilyOf(flight);
    if (flight.end === null && (drawn.has(family) || isPinned(flight))) add(family)(flight);
  }
  const visible = visibleRequests(frame);
  if (visible === null) {
    const finished = segments.map((segment) => segment.requests);
    const position = { family: "requests", y: ys.get(0) ?? 0 } as const;
    ticks.push(...ticksOf(finished, finishTimeOf, position, frame));
  }
  const requests = requestMarks(visible ?? [], frame);
  const gap = size.height / Math.max(1, lanes.length);
  return { size, lanes, gap, bars: barsOf(frame), arrows, ticks, requests };
}

/** The maximum distance in pixels at which a point hits an arrow. */
const HIT_DISTANCE_MAX = 7;

/** Returns the arrow nearest to a point, or null if none is close enough. */
export function arrowAt({ arrows }: Diagram, { x, y }: Point): ArrowMark | null {
  let nearest: ArrowMark | null = null;
  let distance = HIT_DISTANCE_MAX;
  for (const arrow of arrows) {
    const { from, to } = arrow;
    const [alongX, alongY] = [to.x - from.x, to.y - from.y];
    const squared = alongX * alongX + alongY * alongY || 1;
    const fraction = ((x - from.x) * alongX + (y - from.y) * alongY) / squared;
    const at = Math.max(0, Math.min(1, fraction));
    const away = Math.hypot(from.x + alongX * at - x, from.y + alongY * at - y);
    if (away < distance) [nearest, distance] = [arrow, away];
  }
  return nearest;
}
