/** Helpers for seeking the timeline to a given moment or event. */
import type { ClusterView } from "@raftarium/observer";
import type { FeedLine } from "@raftarium/narration";
import type { Timeline } from "./timeline.ts";
import { wait } from "../base/wait.ts";

const POLL_MS = 50;

/**
 * Seeks to a moment, and continues playback if it was running. A moment in the future returns to
 * the live view.
 */
export function seekTo(timeline: Timeline, us: number): void {
  const { nowUs, firstUs, playing, connection } = timeline.getState();
  if (us >= nowUs && connection.state !== "recorded") return timeline.goLive();
  timeline.seek(Math.max(firstUs, timeline.recording().startUs(), us));
  if (playing) timeline.play();
}

/**
 * Returns the event before or after the displayed moment, or null if there is none.
 *
 * @param lines the lines of the event feed, newest first.
 */
export function nextEvent(
  timeline: Timeline,
  lines: readonly FeedLine[],
  forward: boolean,
): FeedLine | null {
  const { seekUs, nowUs } = timeline.getState();
  const shownUs = seekUs ?? nowUs;
  const found = forward
    ? lines.findLast(({ atUs }) => atUs > shownUs)
    : lines.find(({ atUs }) => atUs < shownUs);
  return found ?? null;
}

/** Returns the cluster view at a given time, after waiting for the history to load. */
export async function viewAt(timeline: Timeline, timeUs: number): Promise<ClusterView> {
  while (timeline.getState().isLoadingHistory) await wait(POLL_MS);
  // Reuse one playback object for all polls, because a decompressed chunk is delivered only to the
  // object that requested it.
  const playback = timeline.recording().playback();
  for (;;) {
    const view = playback.at(timeUs);
    if (view !== null) return view;
    await wait(POLL_MS);
  }
}
