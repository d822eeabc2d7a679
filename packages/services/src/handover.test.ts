/** Tests how long a stopping node waits for the comparison of its acknowledged commands. */
import { expect, test } from "vitest";
import { spawn } from "@raftarium/client-core";
import { handOverLeadership } from "./handover.ts";

/**
 * Returns the virtual time at which a handover ends. The node acknowledges its last entry at
 * `acknowledgedMs`.
 */
function runHandover(
  role: string,
  acknowledgedMs: number,
  comparedMs: number,
  transferredMs = 0,
): number {
  let [nowMs, endMs] = [0, -1];
  const timers: [delayMs: number, task: () => void][] = [];
  const loop = {
    nowMs: () => nowMs,
    after: (...timer: [number, () => void]) => timers.push(timer),
  };
  const state = { id: 1, role, lastIndex: 9, configuration: { voters: [1, 2] } };
  const progress = [{ nodeId: 2, recentlyActive: true }];
  let isTransferring = false;
  const node = {
    status: () => ({
      ...state,
      ...(isTransferring && nowMs >= transferredMs && { role: "follower" }),
      progress,
      appliedIndex: nowMs < acknowledgedMs ? 8 : 9,
    }),
    transferLeadership: () => (isTransferring = true),
  };
  const settle = () => (nowMs < acknowledgedMs ? () => true : () => nowMs >= comparedMs);
  spawn(
    handOverLeadership(loop as never, node as never, { settle } as never),
    () => (endMs = nowMs),
  );
  for (const [delayMs, task] of timers) {
    nowMs += delayMs;
    task();
  }
  return endMs;
}

test("a leader waits for a command that it acknowledges after the transfer", () => {
  expect(runHandover("leader", 20, 300)).toBe(300);
});

test.each(["leader", "follower"])("a %s waits for the comparison for at most 1,500 ms", (role) => {
  expect(runHandover(role, 0, 1000)).toBe(1000);
  expect(runHandover(role, 0, Infinity)).toBe(1500);
});

test("a leader waits for its successor for at most 1,500 ms", () => {
  expect(runHandover("leader", 0, 0, 1400)).toBe(1400);
  expect(runHandover("leader", 0, 0, Infinity)).toBe(1500);
});
