/**
 * Keeps the errors of an embedded node from becoming uncaught exceptions of its host program. The
 * node runs only in callbacks of timers, sockets and the disk, and each of them is guarded.
 */
import type { Storage } from "@raftarium/node";

export type Guard = <Args extends unknown[]>(
  callback: (...args: Args) => void,
) => (...args: Args) => void;

/**
 * Returns a function that wraps a callback. After the first error, no wrapped callback runs, because
 * the node's state is then undefined. Without `onError`, callbacks are not wrapped.
 */
export function createGuard(onError: ((error: unknown) => void) | undefined): Guard {
  if (onError === undefined) return (callback) => callback;
  let hasFailed = false;
  return (callback) =>
    (...args) => {
      if (hasFailed) return;
      try {
        callback(...args);
      } catch (error) {
        hasFailed = true;
        onError(error);
      }
    };
}

export function withGuardedCallbacks(storage: Storage, guard: Guard): Storage {
  return {
    recovered: storage.recovered,
    persist: (write, done) => storage.persist(write, guard(done)),
    writeSnapshotChunk: (chunk, done) => storage.writeSnapshotChunk(chunk, guard(done)),
    readSnapshotChunk: (index, offset, bytesMax, done) =>
      storage.readSnapshotChunk(index, offset, bytesMax, guard(done)),
    dropSnapshot: (origin) => storage.dropSnapshot?.(origin),
    compact: (throughIndex) => storage.compact(throughIndex),
    tick: (snapshotBytes, count) => storage.tick?.(snapshotBytes, count),
    stats: () => storage.stats(),
    space: () => storage.space?.() ?? storage.stats(),
    close: (done) => storage.close(done),
  };
}
