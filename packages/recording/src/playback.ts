/**
 * Reconstructs the view at any time in a recording. Seeking forward folds only the observations in
 * between.
 */
import { createFold, type Chunk, type ClusterView, type Fold } from "@raftarium/observer";
import type { ChunkLoader, StoredChunk } from "./stored-chunk.ts";

export interface Playback {
  /**
   * Returns the view at the given time, or null if its chunk is still being decompressed and the
   * caller should retry.
   */
  at(timeUs: number): ClusterView | null;
}

interface Position {
  readonly folding: Fold;
  readonly chunk: Chunk;
  /** The index of the next observation to apply in the chunk. */
  readonly next: number;
  readonly timeUs: number;
}

/** Applies the chunk's observations up to the first one that is later than `timeUs`. */
function advanceTo({ folding, chunk, next }: Position, timeUs: number): Position {
  const { observations } = chunk;
  let at = next;
  for (; at < observations.length; at += 1) {
    const observation = observations[at];
    if (observation === undefined || observation.timeUs > timeUs) break;
    folding.apply(observation);
  }
  return { folding, chunk, next: at, timeUs };
}

/**
 * Creates a playback.
 * @param chunks returns all chunks of the run in order. The list may grow between calls.
 */
export function createPlayback(chunks: () => readonly StoredChunk[], open: ChunkLoader): Playback {
  let position: Position | null = null;

  const after = ({ keyframe }: Chunk): StoredChunk | undefined =>
    chunks().find(({ fromCount }) => fromCount > keyframe.version);

  /**
   * Returns the position from which to replay observations up to `timeUs`, or null if the chunk is
   * still being decompressed.
   */
  function positionFor(timeUs: number): Position | null {
    const target = chunks().findLast(({ fromUs }) => fromUs <= timeUs) ?? chunks()[0]!;
    if (position !== null && position.timeUs <= timeUs) {
      const { chunk } = position;
      const isNear = [chunk.keyframe.version, after(chunk)?.fromCount].includes(target.fromCount);
      if (isNear) return position;
    }
    const chunk = open(target);
    if (chunk === null) return null;
    return { folding: createFold(chunk.keyframe), chunk, next: 0, timeUs: -Infinity };
  }

  return {
    at(timeUs) {
      position = positionFor(timeUs);
      if (position === null) return null;
      for (;;) {
        position = advanceTo(position, timeUs);
        if (position.next < position.chunk.observations.length) break;
        const following = after(position.chunk);
        if (following === undefined) break;
        const chunk = open(following);
        if (chunk === null) return null;
        position = { ...position, chunk, next: 0 };
      }
      return position.folding.snapshot();
    },
  };
}
