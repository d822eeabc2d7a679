/**
 * A deliberately injected storage bug. Tests of the checkers, of shrinking and of traces use it to
 * make a run fail.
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
