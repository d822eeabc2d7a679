/** Reads a line's walkthrough, or a violation's cause, from the chunks of the recording. */
import { CauseFinder, WalkthroughBuilder } from "@raftarium/lessons/walkthrough";
import type { Cause, Walkthrough } from "@raftarium/lessons/walkthrough";
import type { ReplaySubject } from "@raftarium/narration";
import type { Chunk, ViolationView } from "@raftarium/observer";
import { decompressChunk, type StoredChunk } from "@raftarium/recording";
import { wait } from "../base/wait.ts";
import type { Timeline } from "../state/timeline.ts";

/** Bounds the time to load a line that stays open during a long run. */
const CHUNKS_MAX = 150;
/** A node may reply, or report what it has omitted, a little after a line's outcome. */
const MARGIN_US = 1_000_000;
const MARGIN_US_MAX = 10_000_000;

/**
 * Returns the time up to which a closed line may have steps. Its followers learn the outcome
 * within one message delay, which is less than the line itself took.
 */
export function lastStepUs({ fromUs, toUs }: ReplaySubject): number | undefined {
  return toUs === undefined ? undefined : toUs + Math.min(MARGIN_US + toUs - fromUs, MARGIN_US_MAX);
}

/** Yields the complete chunks, and lets the page render between them. */
async function* readChunks(
  stored: readonly StoredChunk[],
  signal: AbortSignal,
): AsyncGenerator<Chunk> {
  for (const { chunk, packed } of stored) {
    // The state at the end of a downsampled chunk is incomplete.
    if (packed?.summary.thinnedTimes !== undefined) continue;
    yield chunk ?? (await decompressChunk(packed!));
    await wait(0);
    signal.throwIfAborted();
  }
}

export async function loadCause(
  timeline: Timeline,
  violation: ViolationView,
  signal: AbortSignal,
): Promise<Cause | null> {
  const stored = timeline.recording().between(0, violation.atUs + MARGIN_US);
  let finder: CauseFinder | undefined;
  for await (const { keyframe, observations } of readChunks(stored.slice(-CHUNKS_MAX), signal)) {
    finder ??= new CauseFinder(violation, keyframe);
    for (const each of observations) finder.take(each);
  }
  return finder?.finish() ?? null;
}

export async function loadWalkthrough(
  timeline: Timeline,
  subject: ReplaySubject,
  signal: AbortSignal,
): Promise<Walkthrough> {
  const recording = timeline.recording();
  // An open line ends at the displayed moment, which may be in the past.
  const shownUs = subject.toUs === undefined ? timeline.getState().view.timeUs : Infinity;
  // The previous chunk has the requests for the first replies.
  const [first] = recording.between(subject.fromUs, subject.fromUs);
  const stored = recording.between(first!.fromUs - 1, lastStepUs(subject) ?? shownUs);
  if (stored.slice(1).some(({ packed }) => packed?.summary.thinnedTimes !== undefined))
    return { steps: [], missing: ["The messages of this period were discarded to save memory."] };
  let builder: WalkthroughBuilder | undefined;
  for await (const { keyframe, observations } of readChunks(stored.slice(0, CHUNKS_MAX), signal)) {
    builder ??= new WalkthroughBuilder(subject, keyframe);
    for (const each of observations) if (each.timeUs <= shownUs) builder.take(each);
  }
  const { steps, missing } = builder!.finish();
  const rest = "The run is too long to search to its end, so later steps may be missing.";
  return { steps, missing: stored.length > CHUNKS_MAX ? [...missing, rest] : missing };
}
