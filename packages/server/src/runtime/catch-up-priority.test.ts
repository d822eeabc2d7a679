import type { Message } from "@raftarium/node";
import { getPriority } from "node:os";
import { expect, onTestFinished, test, vi } from "vitest";
import { CatchUpTracker, startYielding } from "./catch-up-priority.ts";

/** `count` entries after `prevLogIndex`. */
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

test("a node is behind while all that it is sent is committed already, however much it applies", () => {
  const tracker = new CatchUpTracker();
  for (let index = 0; index < 100_000; index += 1000) {
    tracker.heard(append(index, 1000, index + 1000));
    expect(tracker.hasCaughtUp(follower(index + 1000))).toBe(false);
  }
});

test("it has caught up once it is sent what is not committed yet, and has applied what is", () => {
  const tracker = new CatchUpTracker();
  tracker.heard(append(50_000, 100, 50_020));
  expect(tracker.hasCaughtUp(follower(20_000))).toBe(false);
  expect(tracker.hasCaughtUp(follower(50_000))).toBe(true);
});

test("where nothing is written it is over after a while without news", () => {
  const tracker = new CatchUpTracker();
  // As long as nobody leads nobody knows.
  for (let look = 0; look < 100; look += 1) expect(tracker.hasCaughtUp(follower(5))).toBe(false);
  tracker.heard(append(5, 0, 5));
  const looks = Array.from({ length: 20 }, () => {
    tracker.heard(append(5, 0, 5));
    return tracker.hasCaughtUp(follower(5));
  });
  expect(looks.indexOf(true)).toBe(10);
});

test("a snapshot on its way is news", () => {
  const tracker = new CatchUpTracker();
  tracker.heard(append(5, 0, 5));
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
  for (let look = 0; look < 100; look += 1) {
    tracker.heard(chunk);
    expect(tracker.hasCaughtUp(follower(5))).toBe(false);
  }
});

test("who stands for election or leads has nobody to catch up with", () => {
  for (const role of ["pre-candidate", "candidate", "leader"] as const) {
    expect(new CatchUpTracker().hasCaughtUp({ role, appliedIndex: 0 })).toBe(true);
  }
});

test("a node whose log takes longer than ten seconds has its priority back before", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const normal = getPriority();
  // Null where it could not be raised again.
  const yielding = startYielding();
  expect(getPriority() > normal).toBe(yielding !== null);
  vi.advanceTimersByTime(11_000);
  expect(getPriority()).toBe(normal);
});
