/** Tests that the cost of reading history depends on what is returned, and not on what is stored. */
import { bytesOf } from "@raftarium/bytes";
import { expect, test, vi } from "vitest";
import { createKv, type KvMachine } from "../state-machine.ts";
import { runToCompletion, type Steps } from "../steps.ts";
import { WHOLE_STORE_RANGE, apply, del, put, range } from "../testing/requests.ts";
import type { WatchRequest } from "../watch/watcher.ts";
import { Watches } from "../watch/watches.ts";

const key = bytesOf("leader");

/** Returns a store whose only key is alternately put and deleted, so its `version` never grows. */
function storeWith(versionCount: number): KvMachine {
  const kv = createKv();
  const value = "v".repeat(2000);
  for (let at = 0; at < versionCount; at += 1)
    apply(kv, at % 2 === 0 ? put("leader", value) : del("leader"));
  return kv;
}

/** Counts the reads of links and revisions in the version log, which stores both as doubles. */
function countReads(run: () => unknown): number {
  const getFloat64 = vi.spyOn(DataView.prototype, "getFloat64");
  try {
    run();
    return getFloat64.mock.calls.length;
  } finally {
    getFloat64.mockRestore();
  }
}

/** Opens a watch on the whole history, and returns the steps in which it catches up. */
function openWatch(kv: KvMachine, request: WatchRequest) {
  const tasks: Steps<void>[] = [];
  const watches = new Watches(kv.store, (steps) => void tasks.push(steps));
  const add = vi.fn<() => void>();
  const listener = { isFull: false, add, flush() {}, compacted() {}, synced() {} };
  const watch = watches.open({ ...request, startRevision: 2 }, listener);
  return { watch, add, steps: tasks[0]! };
}

test.each([
  ["single-key", { key }],
  ["range", WHOLE_STORE_RANGE],
])("a %s watch reads at most 15 times as much for ten times the history", (_, request) => {
  const readsFor = (versionCount: number): number => {
    const { add, steps } = openWatch(storeWith(versionCount), request);
    const reads = countReads(() => runToCompletion(steps));
    expect(add).toHaveBeenCalledTimes(versionCount);
    return reads;
  };
  expect(readsFor(2000)).toBeLessThan(15 * readsFor(200));
});

test.each([2, 2000, 3900])("a read at revision %i skips most of 4,000 versions", (revision) => {
  const kv = storeWith(4000);
  const reads = countReads(() => kv.range(range("leader", { revision })));
  expect(reads).toBeGreaterThan(0);
  expect(reads).toBeLessThan(100);
});

test("a watch that filters out a long history pauses, and stops reading once it is closed", () => {
  const { watch, steps } = openWatch(storeWith(4000), { key, noPut: true, noDelete: true });
  expect(steps.next().done).toBe(false);
  watch.close();
  expect(countReads(() => runToCompletion(steps))).toBeLessThan(10);
});
