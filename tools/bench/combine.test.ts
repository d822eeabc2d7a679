/** Tests the ranges over saved benchmark runs. */
import { expect, test } from "vitest";
import { combineRuns, type SavedRun } from "./combine.ts";

const resultAt = (operationsPerSecond: number) => ({
  operationsPerSecond,
  p99Ms: 5,
  processorUs: [100, 20, 20],
  errors: 0,
});

function runAt(time: string, throughput: number, peer = "etcd 3.7.4"): SavedRun {
  const results = {
    raftarium: resultAt(1000 * throughput),
    etcd: resultAt(1000),
    previous: resultAt(500),
  };
  return {
    startedAt: `2026-01-01T${time}Z`,
    setup: { peer, commits: { raftarium: "b", previous: "a" } },
    rows: [{ operation: "put", target: "all", clients: 64, results }],
    peakMb: { raftarium: [200 * throughput], etcd: [90, 100], previous: [150] },
    failover: { gapsMs: [400 * throughput] },
  } as unknown as SavedRun;
}

test("each figure is the range over the runs", () => {
  const lines = combineRuns([runAt("12:00", 1), runAt("10:00", 1.3), runAt("11:00", 0.9)]);
  expect(lines.filter((line) => /^(\| put|Peak|Failover|Warning)/.test(line))).toEqual([
    "| put | all | 64 | 900/s to 1,300/s | 1,000/s | 1.00 (0.90 to 1.30) | 1.00 | 140 | 140 |",
    "| put | all | 64 | 900/s to 1,300/s | 500/s | 2.00 (1.80 to 2.60) | 1.00 | 140 | 140 |",
    "Peak memory of a process: 180 to 260 MB for raftarium, 90 to 100 MB for etcd, 150 MB for previous.",
    "Failover in ms: 400 (360 to 520).",
  ]);
});

const regressionsAt = (...throughputs: number[]) =>
  combineRuns(throughputs.map((each) => runAt("10:00", each))).filter((line) =>
    line.startsWith("Regression"),
  );

test("a row is a regression if its median is more than 5 % below a baseline", () => {
  expect(regressionsAt(0.2, 0.48, 0.5)).toEqual([]);
  expect(regressionsAt(0.9, 0.46, 0.47)).toEqual([
    "Regression (put, all, 64): expected at least 0.95 of the throughput of previous, got 0.940.",
  ]);
});

test("too few runs get a warning, and runs against different versions are rejected", () => {
  expect(combineRuns([runAt("10:00", 1), runAt("10:20", 1)]).slice(-1)).toEqual([
    "Warning: expected at least 3 runs, got 2.",
  ]);
  expect(() => combineRuns([runAt("10:00", 1), runAt("11:00", 1, "etcd 3.4")])).toThrow(
    "same setup",
  );
});
