/**
 * Keeps a whole run in memory so that any point in time can be replayed. The newest chunks stay
 * uncompressed, older ones are compressed, and the oldest are downsampled once a size limit is
 * exceeded.
 */
import {
  startTimeOf,
  createChunker,
  type Chunk,
  type Chunker,
  type ChunkerOptions,
} from "@raftarium/observer";
import type { ChunkSummary, CompressedChunk } from "./chunk.ts";
import { compressChunk, decompressChunk } from "./lazy-chunk.ts";
import {
  createChunkLoader,
  storedFromChunk,
  storedFromCompressed,
  type StoredChunk,
} from "./stored-chunk.ts";
import { createPlayback, type Playback } from "./playback.ts";

export interface RecordingOptions extends Pick<ChunkerOptions, "start" | "chunkSize"> {
  /** The chunks that were recorded before the cluster view `start`. */
  readonly before?: readonly CompressedChunk[];
  /**
   * The number of chunks before the current one that also stay uncompressed, for immediate access.
   */
  readonly openMax?: number;
  /** The limit on the total size of compressed chunks, above which the oldest are downsampled. */
  readonly bytesMax?: number;
  readonly pack?: (chunk: Chunk) => Promise<CompressedChunk>;
}

export interface Recording extends Chunker {
  /** Returns the uncompressed chunks, oldest first. */
  newest(): readonly Chunk[];
  /**
   * Returns the summaries of all compressed chunks, oldest first. The array is the same object
   * until they change.
   */
  summaries(): readonly ChunkSummary[];
  playback(): Playback;
  /** Returns the chunks that cover a time range, plus the following chunk, in order. */
  between(fromUs: number, toUs: number): readonly StoredChunk[];
  /**
   * Returns the recording as compressed chunks, optionally limited to the first `untilCount`
   * observations of the run.
   */
  packed(untilCount?: number): Promise<readonly CompressedChunk[]>;
  /**
   * Returns the earliest time that can be replayed, in microseconds, or 0 if the recording is
   * empty.
   */
  firstUs(): number;
}

const BYTES_MAX = 64 * 1024 * 1024;

export function createRecording(options: RecordingOptions = {}): Recording {
  const { before = [], openMax = 0, bytesMax = BYTES_MAX, pack = compressChunk } = options;
  const chunker = createChunker({ ...options, onChunk: take });
  const { current } = chunker;
  /** All chunks except the current one, oldest first. */
  let stored: StoredChunk[] = before.map(storedFromCompressed);
  let summaries: readonly ChunkSummary[] | null = null;
  /** Stores the results of compression in the order of their chunks. */
  let compressionQueue: Promise<void> = Promise.resolve();
  /** Downsampling is slower than compression, so new chunks must not wait for it. */
  let downsamplingQueue: Promise<void> = Promise.resolve();

  const all = (): readonly StoredChunk[] => [...stored, storedFromChunk(current())];
  const firstOpen = (): number => Math.max(0, stored.length - openMax);

  function take(chunk: Chunk): void {
    const one = storedFromChunk(chunk);
    stored.push(one);
    // Compression starts at once, because a busy event loop may complete several chunks during the
    // turns that one job takes. If it fails, the chunk stays uncompressed.
    const packed = pack(chunk).catch(() => null);
    compressionQueue = compressionQueue.then(async () => store(one, await packed));
  }

  function store(one: StoredChunk, packed: CompressedChunk | null): void {
    one.packed = packed;
    summaries = null;
    for (const old of stored.slice(0, firstOpen())) {
      if (old.packed !== null) old.chunk = null;
    }
    downsamplingQueue = downsamplingQueue.then(downsample).catch(() => {});
  }

  async function downsample(): Promise<void> {
    for (;;) {
      const chunks = stored.flatMap(({ packed }) => packed ?? []);
      const excessBytes = chunks.reduce((sum, { bytes }) => sum + bytes.length, 0) - bytesMax;
      if (excessBytes <= 0) return;
      // Few runs reach the limit, so the web UI does not load this code at first.
      const { downsampleOnce } = await import("./downsample.ts");
      const results = await downsampleOnce(chunks, excessBytes);
      if (results.length === 0) return;
      for (const { merged, first, second } of results) {
        stored = stored
          .filter(({ packed }) => packed !== second)
          .map((one) => (one.packed === first ? storedFromCompressed(merged) : one));
      }
      summaries = null;
    }
  }

  return {
    ...chunker,
    newest() {
      const packedOnly = stored.findLastIndex(({ chunk }) => chunk === null);
      const open = stored.slice(Math.max(firstOpen(), packedOnly + 1));
      return [...open.flatMap(({ chunk }) => chunk ?? []), current()];
    },
    summaries() {
      summaries ??= stored.flatMap(({ packed }) => packed?.summary ?? []);
      return summaries;
    },
    playback: () => createPlayback(all, createChunkLoader()),
    between(fromUs, toUs) {
      const known = all();
      const first = known.findLastIndex((one) => one.fromUs <= fromUs);
      const after = known.findIndex((one) => one.fromUs > toUs);
      return known.slice(Math.max(0, first), after === -1 ? known.length : after + 1);
    },
    async packed(untilCount = Infinity) {
      const known = [...stored, storedFromChunk(truncateChunk(current(), untilCount))];
      const packed: CompressedChunk[] = [];
      for (const one of known.filter(({ fromCount }) => fromCount < untilCount)) {
        packed.push(await compressUntil(one, untilCount));
      }
      return packed;
    },
    firstUs: () => stored[0]?.fromUs ?? startTimeOf(current()),
  };
}

function truncateChunk({ keyframe, observations }: Chunk, untilCount: number): Chunk {
  return { keyframe, observations: observations.slice(0, untilCount - keyframe.version) };
}

async function compressUntil(one: StoredChunk, untilCount: number): Promise<CompressedChunk> {
  const { chunk, packed, fromCount } = one;
  if (packed !== null && fromCount + packed.summary.count <= untilCount) return packed;
  const whole = chunk ?? (packed === null ? null : await decompressChunk(packed));
  if (whole === null)
    throw new Error("expected a stored chunk to have compressed or uncompressed data, got neither");
  return compressChunk(truncateChunk(whole, untilCount));
}
