/** Tests the ranges over saved benchmark runs. */
import { expect, test } from "vitest";
import { combineRuns, type SavedRun } from "./combine.ts";

function runAt(time: string, throughput: number, peer = "etcd 3.7.4"): SavedRun {
  const results = {
    raftarium: { operationsPerSecond: 1000 * throughput, errors: 0 },
    etcd: { operationsPerSecond: 1000, errors: 0 },
  };
  return {
    startedAt: `2026-01-01T${time}Z`,
    setup: { peer },
    rows: [
      { operation: "put", target: "all", clients: 64, results, ratios: { throughput, p99: 1 } },
    ],
    peakMb: { raftarium: [200 * throughput], etcd: [90, 100] },
  } as unknown as SavedRun;
}

test("each figure is the range over the runs", () => {
  expect(
    combineRuns([runAt("12:00", 1), runAt("10:00", 1.3), runAt("11:00", 0.9)]).slice(4),
  ).toEqual([
    "| put | all | 64 | 900/s to 1,300/s | 1,000/s | 0.90 to 1.30 | 1.00 |",
    "",
    "Peak memory: 180 to 260 MB for a node, and 90 to 100 MB for etcd.",
  ]);
});

test("too few or too close runs get a warning, and runs against different versions are rejected", () => {
  expect(combineRuns([runAt("10:00", 1), runAt("10:20", 1)]).slice(-2)).toEqual([
    "Warning: expected at least 3 runs, got 2.",
    "Warning: expected 60 minutes between runs, got 20.",
  ]);
  expect(() => combineRuns([runAt("10:00", 1), runAt("11:00", 1, "etcd 3.4")])).toThrow(
    "same setup",
  );
});
