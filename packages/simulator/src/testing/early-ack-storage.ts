/**
 * An injected storage bug that gives tests of the checkers, shrinking and traces a failure to find.
 */
import type { Storage } from "@raftarium/node";

/** Wraps storage so that it reports writes as durable before they are. */
export function acknowledgeEarly(storage: Storage, soon: (task: () => void) => void): Storage {
  return {
    recovered: storage.recovered,
    persist(write, done) {
      storage.persist(write, () => undefined);
      soon(done);
    },
    writeSnapshotChunk: (chunk, done) => storage.writeSnapshotChunk(chunk, done),
    readSnapshotChunk: (index, offset, bytesMax, done) =>
      storage.readSnapshotChunk(index, offset, bytesMax, done),
    compact: (throughIndex) => storage.compact(throughIndex),
    stats: () => storage.stats(),
    close: (done) => storage.close(done),
  };
}
