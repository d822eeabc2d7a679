/** Tests the performance invariants of a leader. */
import { createInvariantChecker } from "@raftarium/checker";
import type { Effect, Input, Raft } from "@raftarium/raft";
import { appendResponse } from "@raftarium/raft/testing";
import { beforeEach, expect, test } from "vitest";
import { LeaderRules } from "./leader-rules.ts";
import { reportOf } from "../base/node-report.ts";

const ELECTION_TICKS_MAX = 10;
/** A stub with the parts of a leader's status that the checks read. */
const core = { term: 1, transferTargetId: 2, progress: [{ nodeId: 2, recentlyActive: true }] };
let rules: LeaderRules;
let checker: ReturnType<typeof createInvariantChecker>;

beforeEach(() => {
  core.progress[0]!.recentlyActive = true;
  checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  const raft = { basicStatus: () => core, status: () => core } as unknown as Raft;
  rules = new LeaderRules(raft, reportOf(checker, 1), ELECTION_TICKS_MAX);
});

const explanations = (): readonly string[] =>
  checker.violations.map(({ invariant, explanation }) => `${invariant}: ${explanation}`);

const acknowledged = (matchIndex: number): Input => ({
  kind: "message",
  from: 2,
  message: appendResponse(1, { matchIndex }),
});

const appended = (index: number): Extract<Effect, { kind: "persist" }> => ({
  kind: "persist",
  ticket: index,
  hardState: null,
  entries: [{ index, term: 1, kind: "command", data: new Uint8Array(1) }],
  sync: true,
});
const refused = {
  kind: "proposal-refused",
  id: 1,
  reason: "transferring",
  leaderId: 1,
} as const;
const TICK: Input = { kind: "tick" };

function stepped(input: Input, effects: readonly Parameters<LeaderRules["gave"]>[0][]): void {
  rules.took(input);
  for (const effect of effects) rules.gave(effect);
}

function wait(ticks: number): void {
  for (let count = 0; count < ticks; count += 1) rules.tick();
}

test("a leader that rejects proposals for a transfer to a stalled follower is reported", () => {
  stepped(TICK, [appended(1)]);
  stepped(acknowledged(1), []);
  wait(100);
  stepped(TICK, [appended(2), refused]);
  wait(29);
  stepped(TICK, [refused]);
  expect(explanations()).toEqual([]);
  wait(1);
  stepped(TICK, [refused]);
  expect(explanations()).toEqual([
    "no time lost: node 1 rejects proposals to transfer leadership to 2, which has acknowledged nothing " +
      "beyond index 1 for 30 ticks",
  ]);
});

test("a leader may reject proposals during an explicitly requested transfer to a stalled follower", () => {
  stepped(TICK, [appended(1)]);
  stepped(acknowledged(0), []);
  wait(100);
  stepped({ kind: "transfer-leadership", to: 2 }, []);
  stepped(TICK, [refused]);
  expect(explanations()).toEqual([]);
});

/** Sends node 2 a snapshot, saves `savedCount` more on the leader, and then sends the latest. */
function sentAgain(savedCount: number): void {
  const read = (snapshotIndex: number): Extract<Effect, { kind: "read-snapshot-chunk" }> => ({
    kind: "read-snapshot-chunk",
    to: 2,
    snapshotIndex,
    offset: 0,
    bytesMax: 9,
  });
  stepped(acknowledged(0), [read(10)]);
  for (let count = 1; count <= savedCount; count += 1) {
    stepped({ kind: "snapshot-saved", index: 10 + count }, []);
  }
  const type = "install-snapshot-response";
  const message = { type, term: 1, snapshotIndex: 10, nextOffset: 9, done: true } as const;
  stepped({ kind: "message", from: 2, message }, []);
  stepped(TICK, [read(10 + savedCount)]);
}

test("a leader that sends a responsive follower two snapshots in a row is reported", () => {
  sentAgain(1);
  expect(explanations()).toEqual([
    "no time lost: node 1 sends 2 the snapshot at index 11, although it installed the one at 10 and " +
      "stayed responsive: the entries between them were compacted too early",
  ]);
});

test("a second snapshot is allowed if the follower was slow or inactive, or the leader's disk is full", () => {
  sentAgain(2);
  core.progress[0]!.recentlyActive = false;
  sentAgain(1);
  core.progress[0]!.recentlyActive = true;
  stepped({ kind: "disk-space", full: true }, []);
  sentAgain(1);
  expect(explanations()).toEqual([]);
});
