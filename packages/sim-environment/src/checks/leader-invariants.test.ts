/** Tests the performance invariants of a leader. */
import { createInvariantChecker } from "@raftarium/checker";
import type { Effect, Input, Raft } from "@raftarium/raft";
import { appendResponse } from "@raftarium/raft/testing";
import { beforeEach, expect, test } from "vitest";
import { LeaderInvariants } from "./leader-invariants.ts";
import { createViolationReporter } from "../base/violation-reporter.ts";

const ELECTION_TICKS_MAX = 10;
/** A stub with the parts of a leader's status that the checks read. */
const core = { term: 1, transferTargetId: 2, progress: [{ nodeId: 2, recentlyActive: true }] };
let rules: LeaderInvariants;
let checker: ReturnType<typeof createInvariantChecker>;

beforeEach(() => {
  core.progress[0]!.recentlyActive = true;
  checker = createInvariantChecker({ voters: [1, 2, 3], durability: false });
  const raft = { basicStatus: () => core, status: () => core } as unknown as Raft;
  rules = new LeaderInvariants(raft, createViolationReporter(checker, 1), ELECTION_TICKS_MAX);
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

function step(input: Input, effects: readonly Parameters<LeaderInvariants["onEffect"]>[0][]): void {
  rules.onInput(input);
  for (const effect of effects) rules.onEffect(effect);
}

function wait(ticks: number): void {
  for (let count = 0; count < ticks; count += 1) rules.tick();
}

test("a leader that keeps rejecting proposals during a transfer to a stalled follower is reported", () => {
  step(TICK, [appended(1)]);
  step(acknowledged(1), []);
  wait(100);
  step(TICK, [appended(2), refused]);
  wait(29);
  step(TICK, [refused]);
  expect(explanations()).toEqual([]);
  wait(1);
  step(TICK, [refused]);
  expect(explanations()).toEqual([
    "no time lost: node 1 rejects proposals to transfer leadership to 2, which has acknowledged nothing " +
      "beyond index 1 for 30 ticks",
  ]);
});

test("a leader may reject proposals during an explicitly requested transfer to a stalled follower", () => {
  step(TICK, [appended(1)]);
  step(acknowledged(0), []);
  wait(100);
  step({ kind: "transfer-leadership", to: 2 }, []);
  step(TICK, [refused]);
  expect(explanations()).toEqual([]);
});

/**
 * Sends a snapshot to node 2, saves `savedCount` more snapshots on the leader, and then sends node
 * 2 the latest one.
 */
function sendTwoSnapshots(savedCount: number): void {
  const read = (snapshotIndex: number): Extract<Effect, { kind: "read-snapshot-chunk" }> => ({
    kind: "read-snapshot-chunk",
    to: 2,
    snapshotIndex,
    offset: 0,
    bytesMax: 9,
  });
  step(acknowledged(0), [read(10)]);
  for (let count = 1; count <= savedCount; count += 1) {
    step({ kind: "snapshot-saved", index: 10 + count }, []);
  }
  const type = "install-snapshot-response";
  const message = { type, term: 1, snapshotIndex: 10, nextOffset: 9, done: true } as const;
  step({ kind: "message", from: 2, message }, []);
  step(TICK, [read(10 + savedCount)]);
}

test("a leader that sends a responsive follower two snapshots in a row is reported", () => {
  sendTwoSnapshots(1);
  expect(explanations()).toEqual([
    "no time lost: node 1 sends 2 the snapshot at index 11, although it installed the one at 10 and " +
      "stayed responsive: the entries between them were compacted too early",
  ]);
});

test("a second snapshot is allowed if the follower was slow or inactive, or the leader's disk is full", () => {
  sendTwoSnapshots(2);
  core.progress[0]!.recentlyActive = false;
  sendTwoSnapshots(1);
  core.progress[0]!.recentlyActive = true;
  step({ kind: "disk-space", full: true }, []);
  sendTwoSnapshots(1);
  expect(explanations()).toEqual([]);
});
