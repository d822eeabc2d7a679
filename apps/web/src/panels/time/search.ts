/**
 * Searches the whole recording for a message. The work is spread over frames, so that no frame is
 * delayed.
 */
import type { MessageFlight } from "@raftarium/observer";
import { createChunkLoader, type StoredChunk } from "@raftarium/recording";
import { MESSAGE_FAMILIES, createSegmentBuilder } from "@raftarium/scene/time";
import type { UiRecording } from "../../state/recording.ts";
import type { Timeline } from "../../state/timeline.ts";

export type MessageMatcher = (flight: MessageFlight) => boolean;

export interface SearchResult {
  /** The matching message, or null if there is none. */
  readonly flight: MessageFlight | null;
  /**
   * The earliest time for which the recording still has messages, in microseconds. Earlier messages
   * could not be searched.
   */
  readonly retainedFromUs: number;
}

const SLICE_MS = 8;
/** The number of items processed between checks of the time budget. */
const DEADLINE_CHECK_INTERVAL = 100;

/**
 * Returns the earliest time for which the recording still has messages. Older chunks were
 * downsampled and contain none.
 */
function retentionStart(chunks: readonly StoredChunk[]): number {
  const lastSampled = chunks.findLastIndex(
    ({ packed }) => packed?.summary.thinnedTimes !== undefined,
  );
  return chunks[lastSampled + 1]?.fromUs ?? 0;
}

/**
 * Finds the first matching message sent after `afterUs`, wrapping around to the start. Yields the
 * progress from 0 to 1.
 */
export function* searchForMessage(
  recording: UiRecording,
  matches: MessageMatcher,
  afterUs: number,
): Generator<number, SearchResult, void> {
  const chunks = recording.between(0, Infinity);
  const start = Math.max(
    0,
    chunks.findLastIndex(({ fromUs }) => fromUs <= afterUs),
  );
  const inOrder = [...chunks.slice(start), ...chunks.slice(0, start)];
  // Messages sent before `afterUs` sort after all later ones, which implements the wrap-around.
  const wrapUs = recording.lastUs();
  const orderOf = ({ sentAtUs }: MessageFlight) => sentAtUs + (sentAtUs > afterUs ? 0 : wrapUs);
  const retainedFromUs = retentionStart(chunks);
  const open = createChunkLoader();
  let flight: MessageFlight | null = null;
  let untilMs = performance.now() + SLICE_MS;
  const isLate = (done: number) =>
    done % DEADLINE_CHECK_INTERVAL === 0 && performance.now() > untilMs;
  function* pause(progress: number) {
    yield progress;
    untilMs = performance.now() + SLICE_MS;
  }
  for (const [at, stored] of inOrder.entries()) {
    const progress = at / inOrder.length;
    let chunk = open(stored);
    for (; chunk === null; chunk = open(stored)) yield* pause(progress);
    // Prefetch the next chunk, so that it is decompressed while this one is searched.
    const next = inOrder[at + 1];
    if (next !== undefined) open(next);
    const segment = createSegmentBuilder(chunk.keyframe);
    for (const [taken, observation] of chunk.observations.entries()) {
      if (isLate(taken)) yield* pause(progress);
      segment.take(observation);
    }
    const inFlight = [...segment.inFlight().messages.values()].filter(({ end }) => end === null);
    const ended = MESSAGE_FAMILIES.flatMap((family) => segment.flown[family].flights);
    // Include in-flight messages only for the last chunk of the recording. Those of earlier chunks
    // are found in the chunk where they end.
    const all = stored === chunks.at(-1) ? [...ended, ...inFlight] : ended;
    for (const [checked, each] of all.entries()) {
      if (isLate(checked)) yield* pause(progress);
      if ((flight === null || orderOf(each) < orderOf(flight)) && matches(each)) flight = each;
    }
    if (flight === null) continue;
    const order = orderOf(flight);
    const endsAt = segment.toUs + (at < chunks.length - start ? 0 : wrapUs);
    // Keep searching if an earlier message is still in flight, because it ends in a later chunk and
    // may also match.
    if (order <= endsAt && !inFlight.some((each) => orderOf(each) < order)) break;
  }
  return { flight, retainedFromUs };
}

/**
 * Creates a runner that executes at most one message search at a time, for one time slice per
 * frame.
 */
export function createSearchRunner(timeline: Timeline) {
  let advance: (() => boolean) | null = null;
  return {
    /** Starts a search. `onStep` receives the progress on each frame, and finally the result. */
    begin(
      matches: MessageMatcher,
      afterUs: number,
      onStep: (step: IteratorResult<number, SearchResult>) => void,
    ) {
      const search = searchForMessage(timeline.recording(), matches, afterUs);
      advance = () => {
        const step = search.next();
        onStep(step);
        return step.done !== true;
      };
    },
    /** Runs the search for one time slice, and returns true if work remains. */
    advance(): boolean {
      if (advance?.() !== true) advance = null;
      return advance !== null;
    },
    stop(): void {
      advance = null;
    },
  };
}
