/**
 * Loads what the playground recorded before this tab connected, and joins it to the live stream.
 * The work is split into short time slices, so that no frame is delayed.
 */
import type { Observation } from "@raftarium/observer";
import { createPageRecording, type PageRecording } from "../state/recording.ts";
import type { Timeline } from "../state/timeline.ts";
import { wait } from "../state/wait.ts";

/** The position in the playground's recording at which the stream started. */
export interface Beginning {
  readonly recordedCount: bigint;
  readonly begunUs: bigint;
}

/** Delay before loading the history, so that the first render finishes first. */
const FIRST_PICTURE_MS = 300;
/** Length of one time slice, after which the loader yields to the event loop. */
const SLICE_MS = 4;
/** Minimum number of observations per slice, which guarantees progress on a busy host. */
const AT_ONCE = 64;
/** Slice length in a hidden tab, which draws no frames and has throttled timers. */
const SLICE_HIDDEN_MS = 250;
/** Maximum number of chunks replayed into a recording, which takes about one second. */
export const REPLAYED_CHUNKS = 25;
/** A backlog of up to this many observations is joined synchronously. */
const FEW = 200;

/** Returns a function that appends observations to a recording in time slices. */
export function createReader(
  recording: PageRecording,
  signal: AbortSignal,
  sliceMs: number = SLICE_MS,
) {
  let sliceEndMs = 0;
  let taken = 0;
  return async (observations: Iterable<Observation>): Promise<void> => {
    for (const observation of observations) {
      taken += 1;
      if (taken % AT_ONCE === 0 && performance.now() > sliceEndMs) {
        const waitedFromMs = performance.now();
        await wait(0);
        signal.throwIfAborted();
        const nowMs = performance.now();
        // If frames are slow anyway, lengthen the slice to a fifth of the total time.
        const fairMs = Math.max(sliceMs, (nowMs - waitedFromMs) / 4);
        sliceEndMs = nowMs + (document.hidden ? SLICE_HIDDEN_MS : fairMs);
      }
      recording.append(observation);
    }
  };
}

/**
 * Returns how many of the last chunks to replay, which generates their feed lines. The start is
 * aligned, so that tabs opened at about the same time show the same feed.
 */
function replayedCount(chunkCount: number): number {
  return chunkCount - Math.floor((chunkCount - 1) / REPLAYED_CHUNKS) * REPLAYED_CHUNKS;
}

async function readPast(timeline: Timeline, from: Beginning, signal: AbortSignal): Promise<void> {
  const { recordedCount, begunUs } = from;
  await wait(FIRST_PICTURE_MS);
  const response = await fetch(`/recording.jsonl.gz?until=${recordedCount}`, { signal });
  if (!response.ok) return;
  const { openRecording } = await import("@raftarium/recording/file");
  const saved = await openRecording(new Uint8Array(await response.arrayBuffer()), replayedCount);
  const past = createPageRecording(Number(begunUs), saved);
  const take = createReader(past, signal);
  await take(saved.observations);
  // Double the limit on each pass, because on a busy host the stream may grow as fast as this loop
  // consumes it.
  for (let count = 0, few = FEW; ; few *= 2) {
    signal.throwIfAborted();
    const since = timeline.since(count);
    if (since === null) return;
    if (since.length <= few) return timeline.join(past, count);
    await take(since);
    count += since.length;
  }
}

/**
 * Fetches the history and joins it to the timeline, unless `signal` aborts first. Never rejects: on
 * failure, the recording starts with the stream.
 */
export async function recall(
  timeline: Timeline,
  from: Beginning,
  signal: AbortSignal,
): Promise<void> {
  try {
    if (from.recordedCount > 0n) await readPast(timeline, from, signal);
  } catch {
    // The stream or the playground has ended. The next stream loads the history again.
  }
  if (!signal.aborted) timeline.forgoPast();
}
