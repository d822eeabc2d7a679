/**
 * Keeps the errors of an embedded node from becoming uncaught exceptions of its host program. The
 * node runs only in callbacks of timers, sockets and the disk, and each of them is guarded.
 *
 * A callback also inherits the async context of whichever request has scheduled it, but serves all of
 * them. The guard therefore restores the context in which the node was started.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Storage } from "@raftarium/node";

export type CallbackGuard = <Args extends unknown[]>(
  callback: (...args: Args) => void,
) => (...args: Args) => void;

export interface ErrorBoundary {
  readonly guard: CallbackGuard;
  /** Makes all guarded callbacks do nothing from now on. */
  readonly halt: () => void;
}

/**
 * Creates a boundary that passes the first error of a guarded callback to `onError`. Later
 * callbacks do nothing, because the node's state is then undefined. Without `onError`, callbacks
 * are not wrapped.
 */
export function createErrorBoundary(onError?: (error: unknown) => void): ErrorBoundary {
  let isHalted = false;
  const inContext = AsyncLocalStorage.snapshot();
  const guard: CallbackGuard = (callback) => {
    if (onError === undefined) return callback;
    return (...args) => {
      if (isHalted) return;
      try {
        inContext(callback, ...args);
      } catch (error) {
        isHalted = true;
        onError(error);
      }
    };
  };
  return { guard, halt: () => void (isHalted = true) };
}

export function withGuardedCallbacks(storage: Storage, guard: CallbackGuard): Storage {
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
