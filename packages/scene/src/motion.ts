/**
 * Computes the animated part of a scene: message positions, timers, and link flashes for messages
 * that are too fast to show individually. This runs on every frame, so it allocates little.
 */
import {
  ENDED_MESSAGE_RETENTION_US,
  hasProcess,
  isExcluded,
  linkKey,
  type ClusterNode,
  type ClusterView,
  type MessageFlight,
} from "@raftarium/observer";
import { placeHeldMessages } from "./held-messages.ts";
import { angleAt, laneLength, laneOf, pointAt } from "./lanes.ts";
import { shapeOf } from "./shapes.ts";
import type { Lane, MessageMark, Motion, NodeId, PulseMark, Stage, TimerMark } from "./types.ts";

export interface MotionOptions {
  /** The flight time to assume until the receiver reports a message's due time, in microseconds. */
  readonly expectedFlightUs: number;
  /**
   * The maximum number of messages that are drawn individually. Further messages are drawn as a
   * flash of their link.
   */
  readonly marksMax: number;
  /**
   * The rate of a slow-motion replay. It lengthens flights on screen, but must not lengthen fades.
   * Defaults to 1.
   */
  readonly playbackRate?: number | undefined;
}

/**
 * A message with a shorter flight time is too fast for the eye to follow, so it is drawn as a flash
 * of its link.
 */
const VISIBLE_FLIGHT_US_MIN = 60_000;
const PULSE_US = 320_000;
/** The time that a delivered message takes to fade out at its receiver. */
const ARRIVAL_US = 140_000;
const TAIL = 26;
/**
 * The minimum length of a link that gets a latency label, in pixels. On shorter links the label
 * would overlap a node's name.
 */
const LABELED_LANE_LENGTH_MIN = 100;
/**
 * A message's latency is labeled only if it exceeds both this value and twice the expected
 * latency, so that only outliers get labels.
 */
const SLOW_US_MIN = 5000;
/**
 * The multiplier that packs two node ids into one number, which is a cheaper map key than a string.
 */
const PAIR = 2 ** 26;

/**
 * Returns the remaining fraction of a node's election timer, from 0 to 1, or null if it has no
 * timer.
 */
export function timerRemaining(node: ClusterNode, timeUs: number): number | null {
  const { timer } = node;
  if (timer === null || timer.timeoutTicks <= 0) return null;
  // A paused process does not tick.
  const nowUs = node.health === "paused" ? Math.min(timeUs, node.healthAtUs) : timeUs;
  const ticks = timer.tickUs > 0 ? Math.max(0, nowUs - timer.atUs) / timer.tickUs : 0;
  return 1 - Math.min(1, (timer.elapsedTicks + ticks) / timer.timeoutTicks);
}

function timersOf(view: ClusterView, timeUs: number, stage: Stage): readonly TimerMark[] {
  const timers: TimerMark[] = [];
  for (const node of view.nodes) {
    const position = stage.layout.positions.get(node.nodeId);
    const remaining = timerRemaining(node, timeUs);
    if (position === undefined || remaining === null) continue;
    if (!hasProcess(node) || isExcluded(node)) continue;
    timers.push({
      nodeId: node.nodeId,
      x: position.x,
      y: position.y,
      term: node.term,
      radius: stage.layout.timerRadius,
      remaining,
      faint: node.health === "paused",
    });
  }
  return timers;
}

/**
 * Returns a message's position along its link (0 to 1) and its opacity, or null if the message is
 * not visible.
 */
function progressOf(
  flight: MessageFlight,
  timeUs: number,
  stop: number,
  { expectedFlightUs, playbackRate = 1 }: MotionOptions,
  gone: boolean,
): { readonly fraction: number; readonly opacity: number; readonly crossed: boolean } | null {
  if (timeUs < flight.sentAtUs) return null;
  const ended = flight.endedAtUs !== null && flight.endedAtUs <= timeUs;
  const received = flight.end === "received";
  const end = received && flight.endedAtUs !== null ? flight.endedAtUs : flight.dueAtUs;
  const due = end ?? flight.sentAtUs + expectedFlightUs;
  const at = ended && !received ? (flight.endedAtUs ?? timeUs) : timeUs;
  const traveled = (at - flight.sentAtUs) / Math.max(due - flight.sentAtUs, 1);
  const fraction = Math.max(0, Math.min(1, traveled));
  if (!ended) {
    // An overdue message fades out if its receiver has no process.
    const overdueUs = gone && stop === 1 ? timeUs - due : 0;
    const opacity = overdueUs > 0 ? 1 - overdueUs / ENDED_MESSAGE_RETENTION_US : 1;
    if (opacity <= 0) return null;
    return { fraction: Math.min(fraction, stop), opacity, crossed: overdueUs > 0 };
  }
  const sinceUs = timeUs - (flight.endedAtUs ?? timeUs);
  const fadeUs = received ? ARRIVAL_US : ENDED_MESSAGE_RETENTION_US;
  const opacity = 1 - sinceUs / playbackRate / fadeUs;
  if (opacity <= 0) return null;
  if (received) return { fraction: 1, opacity, crossed: false };
  const endFraction =
    stop < 1 ? stop : flight.dropReason === "loss" ? 0.6 : Math.min(fraction, 0.94);
  return { fraction: endFraction, opacity, crossed: true };
}

function signOf(flight: MessageFlight): string {
  const { message } = flight;
  if (flight.held && message.kind === "append" && !message.reply) {
    const { prevLogIndex, entryCount } = message;
    return `${prevLogIndex + 1}${entryCount > 1 ? `–${prevLogIndex + entryCount}` : ""}`;
  }
  if (!message.reply) return "";
  if (message.kind === "heartbeat") return message.success ? "" : "\u2212";
  return message.success ? "+" : "\u2212";
}

interface LaneState {
  readonly key: string;
  readonly lane: Lane;
  readonly length: number;
  readonly stop: number;
  /**
   * The number of messages that are merged into one flash of this link direction. `newest` is the
   * message that ended last.
   */
  count: number;
  newest: MessageFlight | null;
}

/**
 * Returns the time at which a message was received or dropped, or its send time if it is still in
 * flight.
 */
function lastUs({ endedAtUs, sentAtUs }: MessageFlight): number {
  return endedAtUs ?? sentAtUs;
}

function pulseOf(state: LaneState, timeUs: number, options: MotionOptions): PulseMark | null {
  const { expectedFlightUs, playbackRate = 1 } = options;
  const { newest, count, lane, length, key } = state;
  if (newest === null) return null;
  const opacity = 1 - Math.max(0, timeUs - lastUs(newest)) / playbackRate / PULSE_US;
  if (opacity <= 0) return null;
  const middle = pointAt(lane, 0.38);
  const tilt = angleAt(lane, 0.5);
  const tookUs = lastUs(newest) - newest.sentAtUs;
  const isSlow = tookUs > Math.max(SLOW_US_MIN, 2 * expectedFlightUs);
  return {
    key,
    from: lane.from,
    to: lane.to,
    term: newest.message.term,
    opacity,
    count,
    label: {
      x: middle.x + Math.sin(tilt) * (10 + 18 * Math.abs(Math.sin(tilt))),
      y: middle.y - Math.cos(tilt) * 12 + 3,
      text: isSlow && length >= LABELED_LANE_LENGTH_MIN ? formatLatency(tookUs) : "",
    },
  };
}

/**
 * Formats a latency, such as "1.2 s", "230 ms" or "0.4 ms". Returns an empty string for 0, which
 * means unknown.
 */
export function formatLatency(latencyUs: number): string {
  if (latencyUs <= 0) return "";
  if (latencyUs < 100) return "under 0.1 ms";
  if (latencyUs >= 1_000_000) return `${(latencyUs / 1_000_000).toFixed(1)} s`;
  const ms = latencyUs / 1000;
  return `${ms >= 100 ? Math.round(ms) : ms >= 10 ? ms.toFixed(0) : ms.toFixed(1)} ms`;
}

/** Returns the animated part of the scene at the given time. */
export function motionOf(
  view: ClusterView,
  timeUs: number,
  stage: Stage,
  options: MotionOptions,
): Motion {
  const messages: MessageMark[] = [];
  const lanes = new Map<number, LaneState>();
  const gone = new Set<NodeId>();
  for (const node of view.nodes) {
    if (!hasProcess(node)) gone.add(node.nodeId);
  }
  const held = placeHeldMessages(view, stage, options.marksMax);
  for (const flight of view.messages.values()) {
    // Skip messages that ended long ago, which are the majority in a busy cluster.
    if (flight.endedAtUs !== null && timeUs - flight.endedAtUs > ENDED_MESSAGE_RETENTION_US)
      continue;
    const pair = flight.source * PAIR + flight.target;
    let state = lanes.get(pair);
    if (state === undefined) {
      const key = linkKey(flight.source, flight.target);
      const lane = laneOf(stage.layout, flight.source, flight.target, stage.bends.get(key) ?? 0);
      if (lane === null) continue;
      state = {
        lane,
        length: laneLength(lane),
        stop: stage.stops.get(key) ?? 1,
        count: 0,
        newest: null,
        key,
      };
      lanes.set(pair, state);
    }
    const quick =
      flight.end === "received" &&
      flight.endedAtUs !== null &&
      flight.endedAtUs - flight.sentAtUs < VISIBLE_FLIGHT_US_MIN * (options.playbackRate ?? 1);
    const unseen = !quick && messages.length >= options.marksMax;
    if (quick || unseen) {
      const atUs = lastUs(flight);
      if (atUs > timeUs || timeUs - atUs > PULSE_US) continue;
      state.count += 1;
      if (state.newest === null || lastUs(state.newest) <= atUs) state.newest = flight;
      continue;
    }
    const spot = held.get(flight.key);
    const progress =
      spot === undefined
        ? progressOf(flight, timeUs, state.stop, options, gone.has(flight.target))
        : { fraction: spot.fraction, opacity: 1, crossed: false };
    if (progress === null) continue;
    const { fraction, opacity, crossed } = progress;
    const at = spot ?? pointAt(state.lane, fraction);
    messages.push({
      key: flight.key,
      flight,
      x: at.x,
      y: at.y,
      term: flight.message.term,
      angle: angleAt(state.lane, fraction),
      tail: pointAt(state.lane, Math.max(0, fraction - (TAIL * stage.layout.scale) / state.length)),
      shape: shapeOf(flight.message),
      opacity,
      sign: signOf(flight),
      crossed,
    });
  }
  const pulses: PulseMark[] = [];
  for (const state of lanes.values()) {
    const pulse = pulseOf(state, timeUs, options);
    if (pulse !== null) pulses.push(pulse);
  }
  return { timers: timersOf(view, timeUs, stage), messages, pulses };
}
