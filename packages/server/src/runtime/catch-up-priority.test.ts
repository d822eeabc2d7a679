/**
 * Tests the conditions under which a restarted node counts as caught up and regains its CPU
 * priority.
 */
import type { Message } from "@raftarium/node";
import { getPriority } from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { CatchUpTracker, lowerPriorityForCatchUp } from "./catch-up-priority.ts";

/** Builds an AppendEntries message with `count` entries after `prevLogIndex`. */
function append(prevLogIndex: number, count: number, leaderCommit: number): Message {
  const entries = Array.from({ length: count }, (_, at) => ({
    index: prevLogIndex + 1 + at,
    term: 1,
    kind: "command" as const,
    data: new Uint8Array(0),
  }));
  const term = 1;
  const prevLogTerm = 1;
  const type = "append-entries";
  return { type, term, prevLogIndex, prevLogTerm, entries, leaderCommit, readRound: 0 };
}

const follower = (appliedIndex: number) => ({ role: "follower" as const, appliedIndex });

test("a node has not caught up while it receives only committed entries", () => {
  const tracker = new CatchUpTracker();
  for (let index = 0; index < 100_000; index += 1000) {
    tracker.onMessage(append(index, 1000, index + 1000));
    expect(tracker.hasCaughtUp(follower(index + 1000))).toBe(false);
  }
});

test("a node has caught up once it receives uncommitted entries and has applied the committed ones", () => {
  const tracker = new CatchUpTracker();
  tracker.onMessage(append(50_000, 100, 50_020));
  expect(tracker.hasCaughtUp(follower(20_000))).toBe(false);
  expect(tracker.hasCaughtUp(follower(50_000))).toBe(true);
});

test("in an idle cluster, a node has caught up after ten polls without new entries", () => {
  const tracker = new CatchUpTracker();
  // Without a leader, the node cannot tell whether it is behind.
  for (let poll = 0; poll < 100; poll += 1) expect(tracker.hasCaughtUp(follower(5))).toBe(false);
  tracker.onMessage(append(5, 0, 5));
  const results = Array.from({ length: 20 }, () => {
    tracker.onMessage(append(5, 0, 5));
    return tracker.hasCaughtUp(follower(5));
  });
  expect(results.indexOf(true)).toBe(10);
});

test("a node has not caught up while it receives snapshot chunks", () => {
  const tracker = new CatchUpTracker();
  tracker.onMessage(append(5, 0, 5));
  const chunk = {
    type: "install-snapshot" as const,
    term: 1,
    snapshot: {
      index: 90_000,
      term: 1,
      configuration: { voters: [1], votersOutgoing: [], learners: [], addresses: {} },
      configurationIndex: 0,
    },
    offset: 0,
    data: new Uint8Array(1),
    done: false,
  } satisfies Message;
  for (let poll = 0; poll < 100; poll += 1) {
    tracker.onMessage(chunk);
    expect(tracker.hasCaughtUp(follower(5))).toBe(false);
  }
});

test("a pre-candidate, candidate or leader counts as caught up", () => {
  for (const role of ["pre-candidate", "candidate", "leader"] as const) {
    expect(new CatchUpTracker().hasCaughtUp({ role, appliedIndex: 0 })).toBe(true);
  }
});

test("the CPU priority is restored after ten seconds even if the node is still starting", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const normal = getPriority();
  // The result is null if the process may not raise its priority again.
  const catchUpPriority = lowerPriorityForCatchUp();
  expect(getPriority() > normal).toBe(catchUpPriority !== null);
  vi.advanceTimersByTime(11_000);
  expect(getPriority()).toBe(normal);
});
