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

/** Returns the start time of a chunk of observations in microseconds, or 0 if it is unknown. */
export function startTimeOf({ keyframe, observations }: Chunk): number {
  return keyframe.timeUs || (observations[0]?.timeUs ?? 0);
}

export interface ChunkerOptions {
  /** The number of observations per chunk. */
  readonly chunkSize?: number;
  /** The initial view. Defaults to the empty view; set it to continue an earlier recording. */
  readonly start?: ClusterView;
  /** Called with each chunk of observations once the chunk is complete. */
  readonly onChunk?: (chunk: Chunk) => void;
}

export interface Chunker {
  append(observation: Observation): void;
  /**
   * Returns the newest chunk of the observation stream, to which observations are still being
   * appended.
   */
  readonly current: () => Chunk;
  /** Returns the cluster view that results from all observations appended so far. */
  view(): ClusterView;
  /**
   * Returns the cluster view more cheaply than `view`. The result may omit messages and is valid
   * only until the next observation.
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
