/** A chunk of a recording, packed, and a summary to read without unpacking it. */
import { linesOf } from "@raftarium/bytes";
import {
  beginningOf,
  createFold,
  createTape,
  type Chunk,
  type Observation,
  type TapeModel,
} from "@raftarium/observer";
import { createFeed, type FeedLine } from "@raftarium/words";
import { packText, unpackText } from "./gzip.ts";
import { recordedJson } from "./recorded-json.ts";
import { viewFromJson, viewToJson, type ViewJson } from "./view-json.ts";

export interface ChunkSummary {
  /** How many observations there were before it. */
  readonly fromCount: number;
  readonly count: number;
  /** The latest stamp before it, and at its end, microseconds. */
  readonly fromUs: number;
  readonly toUs: number;
  readonly tape: TapeModel;
  /** Newest first. */
  readonly lines: readonly FeedLine[];
  /** Left out: it has all that was observed. */
  readonly thinnedTimes?: number;
}

export interface PackedChunk {
  readonly summary: ChunkSummary;
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/** So many observations are looked at before others have their turn. */
const SLICE = 100;

/** Work that stops again and again, for those who let others have their turn meanwhile. */
type Steps<Result> = Generator<void, Result, void>;

function* summaryOf(chunk: Chunk): Steps<ChunkSummary> {
  const { keyframe, observations } = chunk;
  const folding = createFold(keyframe);
  const feed = createFeed();
  const tape = createTape(keyframe);
  const before = () => folding.glance();
  for (const [at, observation] of observations.entries()) {
    if (at % SLICE === 0) yield;
    feed.take(observation, before);
    tape.take(observation);
    folding.apply(observation);
  }
  return {
    fromCount: keyframe.version,
    count: observations.length,
    fromUs: beginningOf(chunk),
    toUs: folding.snapshot().timeUs,
    tape: tape.model(),
    lines: feed.lines(),
  };
}

function* textOf(chunk: Chunk): Steps<string> {
  const lines = [JSON.stringify({ view: viewToJson(chunk.keyframe) })];
  for (const [at, observation] of chunk.observations.entries()) {
    if (at % SLICE === 0) yield;
    lines.push(JSON.stringify(observation));
  }
  return `${lines.join("\n")}\n`;
}

/** @param pause called again and again, so that nothing else has to wait for all of it. */
async function paced<Result>(
  steps: Steps<Result>,
  pause: () => Promise<void> | null,
): Promise<Result> {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
    await pause();
  }
}

function atOnce<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

export async function packChunk(
  chunk: Chunk,
  pause: () => Promise<void> | null = () => null,
): Promise<PackedChunk> {
  return { summary: await paced(summaryOf(chunk), pause), bytes: await packedBytes(chunk, pause) };
}

export async function packedBytes(
  chunk: Chunk,
  pause: () => Promise<void> | null = () => null,
): Promise<Uint8Array<ArrayBuffer>> {
  return packText(await paced(textOf(chunk), pause));
}

/** For callers that can't wait: a simulation goes on only when this is done. */
export function packChunkAtOnce(
  chunk: Chunk,
  pack: (text: string) => Uint8Array<ArrayBuffer>,
): PackedChunk {
  return { summary: atOnce(summaryOf(chunk)), bytes: pack(atOnce(textOf(chunk))) };
}

export async function unpackChunk({ bytes }: Pick<PackedChunk, "bytes">): Promise<Chunk> {
  let view: ViewJson | null = null;
  const observations: Observation[] = [];
  for (const line of linesOf((await unpackText(bytes)).trimEnd())) {
    if (view === null) ({ view } = recordedJson(line) as { readonly view: ViewJson });
    else observations.push(recordedJson(line) as Observation);
  }
  return { keyframe: viewFromJson(view!), observations };
}
