/**
 * Loads what the playground recorded before this tab connected, and joins it to the live stream.
 * The work is split into short time slices, so that no frame is delayed.
 */
import type { Observation } from "@raftarium/observer";
import { createUiRecording, type UiRecording } from "../state/recording.ts";
import type { Timeline } from "../state/timeline.ts";
import { wait } from "../base/wait.ts";

/** The position in the playground's recording at which the stream started. */
export interface StreamStart {
  readonly recordedCount: bigint;
  readonly begunUs: bigint;
}

/** Delay before loading the history, so that the first render finishes first. */
const LOAD_DELAY_MS = 300;
/** Length of one time slice, after which the loader yields to the event loop. */
const SLICE_MS = 4;
/**
 * Minimum number of observations to load before yielding, so that loading makes progress on a busy
 * host.
 */
const DEADLINE_CHECK_INTERVAL = 64;
/**
 * How long history loading runs before it yields in a hidden tab, which draws no frames and has
 * throttled timers.
 */
const SLICE_HIDDEN_MS = 250;
/** Maximum number of chunks replayed into a recording, which takes about one second. */
export const REPLAYED_CHUNKS_MAX = 25;
/**
 * If at most this many live observations are waiting, they are appended to the loaded history
 * synchronously.
 */
const JOIN_BACKLOG_MAX = 200;

/**
 * Returns a function that appends observations to a recording, yielding to the event loop at
 * intervals.
 */
export function createRecordingAppender(
  recording: UiRecording,
  signal: AbortSignal,
  sliceMs: number = SLICE_MS,
) {
  let sliceEndMs = 0;
  let appended = 0;
  return async (observations: Iterable<Observation>): Promise<void> => {
    for (const observation of observations) {
      appended += 1;
      if (appended % DEADLINE_CHECK_INTERVAL === 0 && performance.now() > sliceEndMs) {
        const waitedFromMs = performance.now();
        await wait(0);
        signal.throwIfAborted();
        const nowMs = performance.now();
        // If rendering is slow anyway, let history loading run for up to a fifth of the elapsed
        // time before it yields.
        const fairMs = Math.max(sliceMs, (nowMs - waitedFromMs) / 4);
        sliceEndMs = nowMs + (document.hidden ? SLICE_HIDDEN_MS : fairMs);
      }
      recording.append(observation);
    }
  };
}

/** The longest time for which a run stays hidden while its story is completed. */
const STORY_WAIT_MS = 1000;

/**
 * Gives the lines of the chunks that were not replayed their steps and their Replay. Resolves when
 * the recording should be shown, and continues in the background if the run is eventful.
 */
export async function completeStory(recording: UiRecording, signal: AbortSignal): Promise<void> {
  const { retell } = await import("@raftarium/recording/retell");
  const pause = (): Promise<void> => wait(0).then(() => signal.throwIfAborted());
  // After a failure, the story keeps the line which says that some are missing.
  const retold = retell(recording, pause, recording.storyStore.set).catch(() => {});
  await Promise.race([retold, wait(STORY_WAIT_MS)]);
}

/**
 * Returns how many of the most recent chunks to replay in order to generate event feed lines.
 * Replay starts at a multiple of `REPLAYED_CHUNKS_MAX`, so that tabs opened at about the same time show
 * the same feed.
 */
function replayedCount(chunkCount: number): number {
  return chunkCount - Math.floor((chunkCount - 1) / REPLAYED_CHUNKS_MAX) * REPLAYED_CHUNKS_MAX;
}

async function fetchAndJoin(
  timeline: Timeline,
  from: StreamStart,
  signal: AbortSignal,
): Promise<void> {
  const { recordedCount, begunUs } = from;
  await wait(LOAD_DELAY_MS);
  const response = await fetch(`/recording.jsonl.gz?until=${recordedCount}`, { signal });
  if (!response.ok) return;
  const { openRecording } = await import("@raftarium/recording/file");
  const saved = await openRecording(new Uint8Array(await response.arrayBuffer()), replayedCount);
  const past = createUiRecording(Number(begunUs), saved);
  const append = createRecordingAppender(past, signal);
  await append(saved.observations);
  if (saved.chunks.length > 0) await completeStory(past, signal);
  // Double the allowed backlog on each pass, because on a busy host new observations may arrive as
  // fast as this loop consumes them.
  for (let count = 0, backlogMax = JOIN_BACKLOG_MAX; ; backlogMax *= 2) {
    signal.throwIfAborted();
    const since = timeline.since(count);
    if (since === null) return;
    if (since.length <= backlogMax) return timeline.join(past, count);
    await append(since);
    count += since.length;
  }
}

/**
 * Fetches the history and joins it to the timeline, unless `signal` aborts first. Never rejects: on
 * failure, the recording starts with the stream.
 */
export async function loadHistory(
  timeline: Timeline,
  from: StreamStart,
  signal: AbortSignal,
): Promise<void> {
  try {
    if (from.recordedCount > 0n) await fetchAndJoin(timeline, from, signal);
  } catch {
    // The live stream or the playground has ended. The history is loaded again when the next stream
    // starts.
  }
  if (!signal.aborted) timeline.skipHistory();
}
