/** Paces a replay so that each message hop can be followed, and idle time is skipped. */
import type { ReplayPlan } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import type { PlaybackTimeMapping } from "../../state/player.ts";

/** The wall-clock time that a replay gives to one hop, and to a wait of any length. */
const HOP_SHOWN_US = 1_500_000;
const WAIT_SHOWN_US = 1_000_000;
/** The number of hops that are shown before and after each step: one round trip. */
const MARGIN_HOPS = 2;
/** The latency that is assumed if no message was recorded, in cluster time. */
const DEFAULT_LATENCY_US = 15_000;

/** Returns the median latency of the messages that the view has just seen delivered. */
function hopUsIn({ messages, speed }: ClusterView): number {
  const latencies = [...messages.values()]
    .flatMap(({ end, sentAtUs, endedAtUs }) => (end === "received" ? endedAtUs! - sentAtUs : []))
    .toSorted((a, b) => a - b);
  return Math.max(500, latencies[latencies.length >> 1] ?? DEFAULT_LATENCY_US / speed);
}

/** @param view the cluster at the plan's last moment. */
export function replayPace(
  view: ClusterView,
  { momentsUs, waitFromUs }: ReplayPlan,
): PlaybackTimeMapping {
  const hopUs = hopUsIn(view);
  const marginUs = MARGIN_HOPS * hopUs;
  // The first of several steps starts the messages, whereas a single step may be their result.
  const firstUs = momentsUs[0]! - (momentsUs.length > 1 ? hopUs / 4 : marginUs);
  const points = [{ elapsedUs: 0, atUs: Math.min(waitFromUs ?? firstUs, firstUs) }];
  const playUntil = (atUs: number, shownUsMax: number): void => {
    const last = points.at(-1)!;
    if (atUs <= last.atUs) return;
    const shownUs = Math.min(shownUsMax, ((atUs - last.atUs) / hopUs) * HOP_SHOWN_US);
    points.push({ elapsedUs: last.elapsedUs + shownUs, atUs });
  };
  for (const momentUs of momentsUs) {
    playUntil(Math.max(firstUs, momentUs - marginUs), WAIT_SHOWN_US);
    playUntil(momentUs + marginUs, Infinity);
  }
  return (elapsedUs) => {
    const next = points.findIndex((point) => point.elapsedUs > elapsedUs);
    const [from, to] = [points[next - 1], points[next]];
    if (from === undefined || to === undefined) return null;
    const share = (elapsedUs - from.elapsedUs) / (to.elapsedUs - from.elapsedUs);
    return from.atUs + share * (to.atUs - from.atUs);
  };
}
