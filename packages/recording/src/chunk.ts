/**
 * Compresses and decompresses the chunks of a recording, and builds summaries that can be read
 * without decompressing.
 */
import { linesOf } from "@raftarium/bytes";
import {
  AvailabilityRecorder,
  startTimeOf,
  createFold,
  createTape,
  type AvailabilityEvent,
  type Chunk,
  type Observation,
  type TapeModel,
} from "@raftarium/observer";
import { createFeed, Story, type FeedLine, type StoryDigest } from "@raftarium/narration";
import { compressText, decompressText } from "./gzip.ts";
import { parseRecordedJson } from "./recorded-json.ts";
import { viewFromJson, viewToJson, type ViewJson } from "./view-json.ts";

export interface ChunkSummary {
  /** The number of observations before this chunk. */
  readonly fromCount: number;
  readonly count: number;
  /** The timestamps at the start and the end of the chunk, in microseconds. */
  readonly fromUs: number;
  readonly toUs: number;
  readonly tape: TapeModel;
  /** The chunk's event feed lines, newest first. */
  readonly lines: readonly FeedLine[];
  /** Omitted by versions up to 0.5.0. */
  readonly story?: StoryDigest;
  /** Omitted by versions up to 0.10.0. */
  readonly availability?: readonly AvailabilityEvent[];
  /**
   * The number of times that the chunk was downsampled. Omitted if it still has all its
   * observations.
   */
  readonly thinnedTimes?: number;
}

export interface CompressedChunk {
  readonly summary: ChunkSummary;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** The number of observations to process before yielding to the event loop. */
const OBSERVATIONS_PER_YIELD = 100;

/** A cooperative task: a generator that yields regularly so that the caller can run other work. */
type CooperativeTask<Result> = Generator<void, Result, void>;

function* summaryOf(chunk: Chunk): CooperativeTask<ChunkSummary> {
  const { keyframe, observations } = chunk;
  const folding = createFold(keyframe);
  const feed = createFeed();
  const story = new Story();
  const tape = createTape(keyframe);
  const availability: AvailabilityEvent[] = [];
  const recorder = new AvailabilityRecorder(keyframe, (event) => availability.push(event));
  const glance = () => folding.glance();
  for (const [at, observation] of observations.entries()) {
    if (at % OBSERVATIONS_PER_YIELD === 0) yield;
    feed.take(observation, glance);
    story.take(observation, glance);
    tape.take(observation);
    folding.apply(observation);
    recorder.take(observation, glance);
  }
  return {
    fromCount: keyframe.version,
    count: observations.length,
    fromUs: startTimeOf(chunk),
    toUs: folding.snapshot().timeUs,
    tape: tape.model(),
    lines: feed.lines(),
    story: story.digest(),
    availability,
  };
}

function* textOf(chunk: Chunk): CooperativeTask<string> {
  const lines = [JSON.stringify({ view: viewToJson(chunk.keyframe) })];
  for (const [at, observation] of chunk.observations.entries()) {
    if (at % OBSERVATIONS_PER_YIELD === 0) yield;
    lines.push(JSON.stringify(observation));
  }
  return `${lines.join("\n")}\n`;
}

/**
 * Runs a cooperative task to completion, awaiting `pause` at each yield so that other work is not
 * blocked.
 */
async function runWithPauses<Result>(
  task: CooperativeTask<Result>,
  pause: () => Promise<void> | null,
): Promise<Result> {
  for (;;) {
    const { done, value } = task.next();
    if (done === true) return value;
    await pause();
  }
}

function runSync<Result>(task: CooperativeTask<Result>): Result {
  for (;;) {
    const { done, value } = task.next();
    if (done === true) return value;
  }
}

export async function compressChunk(
  chunk: Chunk,
  pause: () => Promise<void> | null = () => null,
): Promise<CompressedChunk> {
  return {
    summary: await runWithPauses(summaryOf(chunk), pause),
    bytes: await compressChunkBytes(chunk, pause),
  };
}

export async function compressChunkBytes(
  chunk: Chunk,
  pause: () => Promise<void> | null = () => null,
): Promise<Uint8Array<ArrayBuffer>> {
  return compressText(await runWithPauses(textOf(chunk), pause));
}

/** Compresses a chunk synchronously, for callers such as the simulator that cannot await. */
export function compressChunkSync(
  chunk: Chunk,
  compress: (text: string) => Uint8Array<ArrayBuffer>,
): CompressedChunk {
  return { summary: runSync(summaryOf(chunk)), bytes: compress(runSync(textOf(chunk))) };
}

export async function decompressChunk({ bytes }: Pick<CompressedChunk, "bytes">): Promise<Chunk> {
  let view: ViewJson | null = null;
  const observations: Observation[] = [];
  for (const line of linesOf((await decompressText(bytes)).trimEnd())) {
    if (view === null) ({ view } = parseRecordedJson(line) as { readonly view: ViewJson });
    else observations.push(parseRecordedJson(line) as Observation);
  }
  return { keyframe: viewFromJson(view!), observations };
}
