/**
 * Splits an observation stream into chunks that can each be folded independently. Observations stay
 * in arrival order, so timestamps from different nodes may be slightly out of order.
 */
import type { Observation } from "./observation.ts";
import { EMPTY_VIEW, createFold } from "./fold.ts";
import type { ClusterView } from "./view.ts";

/** A starting view (the keyframe) and the observations that follow it. */
export interface Chunk {
  readonly keyframe: ClusterView;
  readonly observations: readonly Observation[];
}

/** Returns a chunk's start time in microseconds, or 0 if the chunk has none. */
export function startTimeOf({ keyframe, observations }: Chunk): number {
  return keyframe.timeUs || (observations[0]?.timeUs ?? 0);
}

export interface ChunkerOptions {
  /** The number of observations per chunk. */
  readonly chunkSize?: number;
  /** The initial view. Defaults to the empty view; set it to continue an earlier recording. */
  readonly start?: ClusterView;
  /** Called with each chunk when it is complete. */
  readonly onChunk?: (chunk: Chunk) => void;
}

export interface Chunker {
  append(observation: Observation): void;
  /** Returns the newest chunk, which is still receiving observations. */
  readonly current: () => Chunk;
  /** Returns the view after all appended observations. */
  view(): ClusterView;
  /**
   * Like `view`, but cheaper: the result may omit messages and is valid only until the next
   * observation.
   */
  readonly glance: () => ClusterView;
}

export function createChunker(options: ChunkerOptions = {}): Chunker {
  const { chunkSize = 2000, start = EMPTY_VIEW, onChunk } = options;
  const folding = createFold(start);
  let observations: Observation[] = [];
  let current: Chunk = { keyframe: start, observations };
  return {
    append(observation) {
      if (observations.length >= chunkSize) {
        onChunk?.(current);
        observations = [];
        current = { keyframe: folding.snapshot(), observations };
      }
      folding.apply(observation);
      observations.push(observation);
    },
    current: () => current,
    view: () => folding.snapshot(),
    glance: () => folding.glance(),
  };
}
