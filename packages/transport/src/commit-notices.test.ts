import type { Envelope } from "@raftarium/node";
import { append, envelope, vote } from "@raftarium/node/testing";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { CommitNotices, HELD_MS_MAX } from "./commit-notices.ts";

let notices: CommitNotices;
let sent: Envelope[];
let isObserved: boolean;

/** The leader sends an append with so many entries, now. */
function send(entries: number, leaderCommit: number, more = {}): Envelope {
  const message = { ...append(Array.from({ length: entries }, () => 1)), leaderCommit, ...more };
  const one = envelope(message, { sentAtUs: Date.now() * 1000 });
  notices.send(one);
  return one;
}

/** What leaves until the end of this turn. */
function leaves(): Envelope[] {
  vi.advanceTimersByTime(0);
  return sent.splice(0);
}

/** Index 1 is committed, and index 2 follows at once. */
beforeEach(() => {
  vi.useFakeTimers();
  sent = [];
  isObserved = false;
  notices = new CommitNotices({ send: (one) => sent.push(one), isObserved: () => isObserved });
  send(1, 0);
  send(0, 1);
  leaves();
  send(1, 1);
  leaves();
});
afterEach(() => void vi.useRealTimers());

test("where writes follow one another, the next append takes a notice's place", () => {
  send(0, 2);
  expect(leaves()).toEqual([]);
  const next = send(1, 2);
  vi.runAllTimers();
  expect(sent).toEqual([next]);
});

test("if none comes, the latest notice leaves when the first has waited long enough", () => {
  send(0, 2);
  vi.advanceTimersByTime(HELD_MS_MAX - 1);
  const latest = send(0, 3);
  vi.advanceTimersByTime(1);
  expect(sent).toEqual([latest]);
});

test("after a write that came alone, it waits for a turn and no longer", () => {
  vi.advanceTimersByTime(HELD_MS_MAX);
  const entries = send(1, 1);
  const notice = send(0, 2);
  expect(sent).toEqual([entries]);
  expect(leaves()).toEqual([entries, notice]);
});

test.for([
  ["a heartbeat", 1, {}],
  ["a round that reads wait for", 2, { readRound: 7 }],
] as const)("%s leaves at once", ([, leaderCommit, more]) => {
  const urgent = send(0, leaderCommit, more);
  expect(sent).toEqual([urgent]);
});

test.for([
  ["says less", 1, {}],
  ["is of another term", 2, { term: 2 }],
] as const)("an append that %s takes nobody's place", ([, leaderCommit, more]) => {
  const both = [send(0, 2), send(1, leaderCommit, more)];
  expect(sent).toEqual(both);
});

test("no other message overtakes it", () => {
  const both = [send(0, 2), envelope(vote())] as const;
  notices.send(both[1]);
  expect(sent).toEqual(both);
});

test("while somebody observes, all of them leave, within a turn", () => {
  isObserved = true;
  const all = [send(0, 2), send(1, 2), send(0, 3), send(0, 4)];
  expect(leaves()).toEqual(all);
});
