/**
 * Builds and caches the time diagram's data for each recording chunk. The work is spread over
 * frames, so that no frame is delayed.
 */
import { createChunkLoader } from "@raftarium/recording";
import {
  createSegmentBuilder,
  type DiagramSegment,
  type SegmentBuilder,
} from "@raftarium/scene/time";
import type { UiRecording } from "../../state/recording.ts";

interface CacheEntry {
  readonly builder: SegmentBuilder;
  /** The number of observations in this chunk that have been processed so far. */
  processed: number;
}

export interface VisibleData {
  readonly segments: readonly DiagramSegment[];
  /** True while more data for the displayed time range is being decompressed or processed. */
  readonly isLoading: boolean;
  /** A counter that increases whenever data is added. */
  readonly version: number;
}

/**
 * The maximum number of recording chunks in one displayed range. They hold about 200,000
 * observations.
 */
const SEGMENTS_MAX = 100;
const SLICE_MS = 4;
/**
 * The maximum number of chunks decompressed at once. With more, the cache of decompressed chunks
 * would evict the first one before it is processed.
 */
const LOADING_MAX = 3;
/** The number of observations processed between checks of the time budget. */
const DEADLINE_CHECK_INTERVAL = 100;

export function createDiagramCache() {
  let recording: UiRecording | null = null;
  let open = createChunkLoader();
  let cache = new Map<number, CacheEntry>();
  let version = 0;

  /**
   * Processes a chunk of the recording until the deadline `untilMs`, and returns true if the chunk
   * is finished.
   */
  function collect(stored: ReturnType<UiRecording["between"]>[number], untilMs: number): boolean {
    const found = cache.get(stored.fromCount);
    const count = stored.chunk?.observations.length ?? stored.packed?.summary.count ?? 0;
    if (found !== undefined && found.processed >= count) return true;
    const chunk = performance.now() < untilMs ? open(stored) : null;
    if (chunk === null) return false;
    const entry = found ?? { builder: createSegmentBuilder(chunk.keyframe), processed: 0 };
    cache.set(stored.fromCount, entry);
    while (entry.processed < chunk.observations.length) {
      if (entry.processed % DEADLINE_CHECK_INTERVAL === 0 && performance.now() > untilMs)
        return false;
      const observation = chunk.observations[entry.processed];
      if (observation !== undefined) entry.builder.take(observation);
      entry.processed += 1;
      version += 1;
    }
    return true;
  }

  return {
    between(source: UiRecording, fromUs: number, toUs: number): VisibleData {
      if (source !== recording) {
        [recording, open, cache] = [source, createChunkLoader(), new Map()];
        version += 1;
      }
      const chunks = source.between(fromUs, toUs).slice(-SEGMENTS_MAX);
      const untilMs = performance.now() + SLICE_MS;
      // Process the newest chunks first, because users look there first.
      let loadingCount = 0;
      for (const stored of chunks.toReversed()) {
        if (!collect(stored, untilMs)) loadingCount += 1;
        if (loadingCount === LOADING_MAX) break;
      }
      const isLoading = loadingCount > 0;
      const segments = chunks.flatMap(({ fromCount }) => cache.get(fromCount)?.builder ?? []);
      for (const fromCount of cache.keys()) {
        if (cache.size <= 2 * SEGMENTS_MAX) break;
        if (!chunks.some((stored) => stored.fromCount === fromCount)) cache.delete(fromCount);
      }
      return { segments, isLoading, version };
    },
  };
}
