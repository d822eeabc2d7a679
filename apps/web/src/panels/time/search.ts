/**
 * Searches the whole recording for a message. The work is spread over frames, so that no frame is
 * delayed.
 */
import type { MessageFlight } from "@raftarium/observer";
import { createOpener, type StoredChunk } from "@raftarium/recording";
import { FAMILIES, createStretch } from "@raftarium/scene/time";
import type { PageRecording } from "../../state/recording.ts";
import type { Timeline } from "../../state/timeline.ts";

export type Finder = (flight: MessageFlight) => boolean;

export interface Found {
  /** The matching message, or null if there is none. */
  readonly flight: MessageFlight | null;
  /**
   * The time from which messages are retained, in microseconds. Earlier ones could not be searched.
   */
  readonly keptUs: number;
}

const SLICE_MS = 8;
/** Number of items processed between deadline checks. */
const AT_ONCE = 100;

/**
 * Returns the time from which messages are retained. Older chunks are downsampled and contain none.
 */
function keptFrom(chunks: readonly StoredChunk[]): number {
  const thinned = chunks.findLastIndex(({ packed }) => packed?.summary.thinnedTimes !== undefined);
  return chunks[thinned + 1]?.fromUs ?? 0;
}

/**
 * Finds the first matching message sent after `afterUs`, wrapping around to the start. Yields the
 * progress from 0 to 1.
 */
export function* searchFor(
  recording: PageRecording,
  isFound: Finder,
  afterUs: number,
): Generator<number, Found, void> {
  const chunks = recording.between(0, Infinity);
  const start = Math.max(
    0,
    chunks.findLastIndex(({ fromUs }) => fromUs <= afterUs),
  );
  const inOrder = [...chunks.slice(start), ...chunks.slice(0, start)];
  // Messages sent before `afterUs` sort after all later ones, which implements the wrap-around.
  const roundUs = recording.lastUs();
  const turnOf = ({ sentAtUs }: MessageFlight) => sentAtUs + (sentAtUs > afterUs ? 0 : roundUs);
  const keptUs = keptFrom(chunks);
  const open = createOpener();
  let flight: MessageFlight | null = null;
  let untilMs = performance.now() + SLICE_MS;
  const isLate = (done: number) => done % AT_ONCE === 0 && performance.now() > untilMs;
  function* pause(part: number) {
    yield part;
    untilMs = performance.now() + SLICE_MS;
  }
  for (const [at, stored] of inOrder.entries()) {
    const part = at / inOrder.length;
    let chunk = open(stored);
    for (; chunk === null; chunk = open(stored)) yield* pause(part);
    // Prefetch the next chunk, so that it is decompressed while this one is searched.
    const next = inOrder[at + 1];
    if (next !== undefined) open(next);
    const stretch = createStretch(chunk.keyframe);
    for (const [taken, observation] of chunk.observations.entries()) {
      if (isLate(taken)) yield* pause(part);
      stretch.take(observation);
    }
    const flying = [...stretch.underWay().messages.values()].filter(({ end }) => end === null);
    const ended = FAMILIES.flatMap((family) => stretch.flown[family].flights);
    // Include in-flight messages only for the last chunk. For other chunks, they end in a later
    // one.
    const all = stored === chunks.at(-1) ? [...ended, ...flying] : ended;
    for (const [looked, each] of all.entries()) {
      if (isLate(looked)) yield* pause(part);
      if ((flight === null || turnOf(each) < turnOf(flight)) && isFound(each)) flight = each;
    }
    if (flight === null) continue;
    const turn = turnOf(flight);
    const endsAt = stretch.toUs + (at < chunks.length - start ? 0 : roundUs);
    // Keep searching if a message that was sent earlier is still in flight, because it may match in
    // the next chunk.
    if (turn <= endsAt && !flying.some((each) => turnOf(each) < turn)) break;
  }
  return { flight, keptUs };
}

/** Creates a runner that advances at most one search, a slice per frame. */
export function createSearching(timeline: Timeline) {
  let goOn: (() => boolean) | null = null;
  return {
    /** Starts a search. `onStep` receives the progress on each frame, and finally the result. */
    begin(isFound: Finder, afterUs: number, then: (step: IteratorResult<number, Found>) => void) {
      const search = searchFor(timeline.recording(), isFound, afterUs);
      goOn = () => {
        const step = search.next();
        then(step);
        return step.done !== true;
      };
    },
    /** Runs one slice of the search and returns true if work remains. */
    goOn(): boolean {
      if (goOn?.() !== true) goOn = null;
      return goOn !== null;
    },
    stop(): void {
      goOn = null;
    },
  };
}
