/**
 * A chunk held in memory in compressed form, uncompressed form or both, and a cache of decompressed
 * chunks.
 */
import { startTimeOf, dropOldest, type Chunk } from "@raftarium/observer";
import type { CompressedChunk } from "./chunk.ts";
import { decompressChunk } from "./lazy-chunk.ts";

export interface StoredChunk {
  /** The number of observations before this chunk. `fromUs` is the chunk's start time. */
  readonly fromCount: number;
  readonly fromUs: number;
  /** The uncompressed chunk, or null if only the compressed form is kept. */
  chunk: Chunk | null;
  /** The compressed chunk, or null if it has not been compressed yet. */
  packed: CompressedChunk | null;
}

export function storedFromChunk(chunk: Chunk): StoredChunk {
  return { fromCount: chunk.keyframe.version, fromUs: startTimeOf(chunk), chunk, packed: null };
}

export function storedFromCompressed(packed: CompressedChunk): StoredChunk {
  const { fromCount, fromUs } = packed.summary;
  return { fromCount, fromUs, chunk: null, packed };
}

/** The number of decompressed chunks to cache. */
const CACHED_CHUNKS_MAX = 6;

/**
 * Returns the uncompressed chunk, or null if it is still being decompressed and the caller should
 * retry.
 */
export type ChunkLoader = (stored: StoredChunk) => Chunk | null;

export function createChunkLoader(): ChunkLoader {
  const opened = new Map<StoredChunk, Chunk | null>();
  return (stored) => {
    const { chunk, packed } = stored;
    if (chunk !== null || packed === null) return chunk;
    const found = opened.get(stored);
    if (found !== undefined) return found;
    opened.set(stored, null);
    dropOldest(opened, CACHED_CHUNKS_MAX);
    // A chunk that fails to decompress stays unavailable and is not retried. Files are verified
    // when they are opened.
    decompressChunk(packed).then(
      (decompressed) => opened.has(stored) && opened.set(stored, decompressed),
      () => {},
    );
    return null;
  };
}
