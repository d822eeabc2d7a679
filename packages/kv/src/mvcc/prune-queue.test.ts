/** Tests the order of pruning, and that the queue's memory does not depend on the revision number. */
import { GCProfiler } from "node:v8";
import { withKnobs } from "@raftarium/knobs";
import { expect, test } from "vitest";
import { createKv, type KvMachine } from "../state-machine.ts";
import { all, apply, del, put, responseOf } from "../testing/requests.ts";
import { raiseRevision } from "./bump-revision.ts";
import { PruneQueue } from "./prune-queue.ts";
import type { KeyEntry } from "./version.ts";

test.each([1, 4, 256])(
  "versions leave in revision order from chunks of %i, late ones first",
  (size) => {
    const queue = new PruneQueue();
    const base = 2 ** 32 - 500;
    queue.beginAt(base);
    const add = (offsets: Record<string, number>): void => {
      for (const [name, offset] of Object.entries(offsets))
        queue.add({ name } as KeyEntry, base + offset);
    };
    const takeThrough = (offset: number): string =>
      Array.from({ length: queue.length }, () => queue.take(base + offset)?.name).join("");
    withKnobs({ "pruneQueue.revisionsPerChunk": size }, () => {
      add({ h: 5000, c: 3, g: 1000, b: 3, a: 1 });
      expect(takeThrough(600)).toBe("abc");
      add({ e: 2, d: 600, f: 601 });
      expect(takeThrough(600)).toBe("de");
      expect(takeThrough(4999)).toBe("fg");
      expect(takeThrough(9000)).toBe("h");
      add({ j: 5001, k: 5002, i: 5000 });
      expect(takeThrough(9000)).toBe("ijk");
    });
    expect(queue.length).toBe(0);
  },
);

const SKIPPED_REVISIONS = 2_000_000;

/** Includes the bytes that collections free meanwhile, which would otherwise hide an allocation. */
function countAllocatedBytes(run: () => void): number {
  const profiler = new GCProfiler();
  const { heapUsed } = process.memoryUsage();
  profiler.start();
  run();
  let bytes = 0;
  for (const { beforeGC, afterGC } of profiler.stop().statistics)
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
  return bytes + process.memoryUsage().heapUsed - heapUsed;
}

function lockAndUnlock(kv: KvMachine): void {
  responseOf(apply(kv, put("lock", "", { lease: 7n })));
  apply(kv, del("lock"));
}

function compact(kv: KvMachine): void {
  responseOf(apply(kv, { kind: "compact", revision: kv.stats().revision }));
  for (let step = 0; step < 10; step += 1) kv.snapshotBytes();
}

function bumpRevision(kv: KvMachine): void {
  raiseRevision(kv.store(), 5e9);
  const restoring = kv.restore();
  for (const chunk of kv.snapshot()) restoring.write(chunk);
  restoring.end();
}

test.each([
  { subject: "a compacted store", after: compact },
  { subject: "a store that was never compacted" },
  { subject: "a store that still has queued versions", before: lockAndUnlock },
  { subject: "a store with a bumped revision", before: bumpRevision, after: compact },
])("a lock in $subject allocates nothing for earlier small writes", ({ before, after }) => {
  const kv = createKv();
  apply(kv, { kind: "lease-grant", id: 7n, ttl: 10 });
  apply(kv, put("lock", "packed"));
  before?.(kv);
  // Small writes to new keys would raise the revision without reaching the queue.
  kv.store().revision += SKIPPED_REVISIONS;
  apply(kv, put("job", "1"));
  after?.(kv);
  expect(countAllocatedBytes(() => lockAndUnlock(kv))).toBeLessThan(SKIPPED_REVISIONS);
  compact(kv);
  expect(all(kv)).toEqual(["job=1"]);
  expect(kv.store()).toMatchObject({ versionCount: 1, historyBytes: 0, objectBytes: 0 });
});
