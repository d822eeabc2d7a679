/** Tests when commit notices are held, replaced and sent. */
import type { Envelope } from "@raftarium/node";
import { append, envelope, vote } from "@raftarium/node/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { CommitNotices, NOTICE_DELAY_MS_MAX } from "./commit-notices.ts";

let notices: CommitNotices;
let sent: Envelope[];
let isObserved: boolean;

/** Sends an append with the given number of entries, stamped with the current time. */
function send(entries: number, leaderCommit: number, more = {}): Envelope {
  const message = { ...append(Array.from({ length: entries }, () => 1)), leaderCommit, ...more };
  const one = envelope(message, { sentAtUs: Date.now() * 1000 });
  notices.send(one);
  return one;
}

/** Returns the messages sent by the end of the current event loop turn. */
function sentThisTurn(): Envelope[] {
  vi.advanceTimersByTime(0);
  return sent.splice(0);
}

/**
 * Simulates frequent writes before each test: index 1 is committed, and index 2 is sent immediately
 * afterward.
 */
beforeEach(() => {
  vi.useFakeTimers();
  sent = [];
  isObserved = false;
  notices = new CommitNotices({ send: (one) => sent.push(one), isObserved: () => isObserved });
  send(1, 0);
  send(0, 1);
  sentThisTurn();
  send(1, 1);
  sentThisTurn();
});
afterEach(() => void vi.useRealTimers());

test("under frequent writes, a delayed commit notice is dropped in favor of the next append", () => {
  send(0, 2);
  expect(sentThisTurn()).toEqual([]);
  const next = send(1, 2);
  vi.runAllTimers();
  expect(sent).toEqual([next]);
});

test("if no append follows, the latest commit notice is sent at the first notice's deadline", () => {
  send(0, 2);
  vi.advanceTimersByTime(NOTICE_DELAY_MS_MAX - 1);
  const latest = send(0, 3);
  vi.advanceTimersByTime(1);
  expect(sent).toEqual([latest]);
});

test("a commit notice is sent after an earlier one has waited for its deadline", () => {
  const first = send(0, 2);
  vi.runAllTimers();
  const second = send(0, 3);
  vi.runAllTimers();
  expect(sent).toEqual([first, second]);
});

test("after a single, infrequent write, a commit notice waits only one event loop turn", () => {
  vi.advanceTimersByTime(NOTICE_DELAY_MS_MAX);
  const entries = send(1, 1);
  const notice = send(0, 2);
  expect(sent).toEqual([entries]);
  expect(sentThisTurn()).toEqual([entries, notice]);
});

test.for([
  ["a heartbeat", 1, {}],
  ["a new read round", 2, { readRound: 7 }],
] as const)(
  "%s is sent immediately instead of being held as a commit notice",
  ([, leaderCommit, more]) => {
    const urgent = send(0, leaderCommit, more);
    expect(sent).toEqual([urgent]);
  },
);

test.for([
  ["has a lower commit index", 1, {}],
  ["has a different term", 2, { term: 2 }],
] as const)("an append that %s does not replace a held commit notice", ([, leaderCommit, more]) => {
  const both = [send(0, 2), send(1, leaderCommit, more)];
  expect(sent).toEqual(both);
});

test("a held commit notice is sent before any later message", () => {
  const both = [send(0, 2), envelope(vote())] as const;
  notices.send(both[1]);
  expect(sent).toEqual(both);
});

test("while an observer is attached, AppendEntries messages that only advance the commit index are all sent within one event loop turn", () => {
  isObserved = true;
  const all = [send(0, 2), send(1, 2), send(0, 3), send(0, 4)];
  expect(sentThisTurn()).toEqual(all);
});
