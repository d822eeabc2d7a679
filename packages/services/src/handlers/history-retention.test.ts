/** Tests the time-based retention of MVCC history. */
import { bytesOf, createKv, encodePut } from "@raftarium/kv";
import { expect, test } from "vitest";
import { HistoryRetention } from "./auto-compaction.ts";

function put(kv: ReturnType<typeof createKv>, count: number, value = "1"): void {
  for (let at = 0; at < count; at += 1) kv.apply(encodePut(bytesOf("a"), bytesOf(value)), 1);
}

function maintain(kv: ReturnType<typeof createKv>): number {
  const command = kv.maintenance();
  if (command !== null) kv.apply(command, 1);
  return kv.stats().compactedRevision;
}

test("auto-compaction keeps the last five minutes of history regardless of the revision limit", () => {
  const kv = createKv({ historyRevisionsMax: 10 });
  const retention = new HistoryRetention(kv, 300_000);
  const compactedAt: number[] = [];
  for (let minute = 0; minute < 12; minute += 1) {
    retention.update(minute * 60_000);
    put(kv, 100);
    retention.update(minute * 60_000 + 59_000);
    compactedAt.push(maintain(kv));
  }
  // At the end of each minute, the retained history covers slightly more than the last five
  // minutes.
  expect(compactedAt.slice(0, 5)).toEqual([-1, -1, -1, -1, -1]);
  for (const [minute, revision] of compactedAt.entries()) {
    expect(revision).toBeLessThanOrEqual(Math.max(-1, (minute - 4) * 100 + 1));
    if (minute > 5) expect(revision).toBeGreaterThan((minute - 6) * 100);
  }
});

test("the older half of the MVCC history is compacted when the history exceeds its memory limit", () => {
  const kv = createKv({ historyRevisionsMax: 10, historyBytesMax: 200_000 });
  new HistoryRetention(kv, 300_000).update(0);
  put(kv, 100, "x".repeat(1000));
  expect(maintain(kv)).toBe(-1);
  put(kv, 100, "x".repeat(1000));
  expect(maintain(kv)).toBe(101);
  for (let tick = 0; tick < 10; tick += 1) kv.snapshotBytes();
  expect(maintain(kv)).toBe(101);
});
