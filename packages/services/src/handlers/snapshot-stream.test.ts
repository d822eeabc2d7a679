/** Tests when a node refuses or aborts a backup. */
import { Replica } from "@raftarium/state-machine/replica";
import { type StateMachine } from "@raftarium/node";
import { Status, type RpcError } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import { AccessGuard } from "../access-control/guard.ts";
import { SNAPSHOT_STREAMS_MAX, snapshotHandler } from "./snapshot-stream.ts";

/** Serves backups at a follower of node 2, whose state machine stores its own state on disk. */
function serve(overrides: object = {}, requestHeaders: Record<string, string> = {}) {
  const state = {
    id: 1,
    leaderId: 2,
    appliedIndex: 5,
    commitIndex: 5,
    storedIndex: 0,
    read: "ready",
    configuration: { voters: [1, 2], votersOutgoing: [], learners: [], addresses: {} },
    ...overrides,
  };
  const machine = { storedIndex: () => state.storedIndex } as StateMachine;
  const replica = new Replica(machine, { nodeId: 1, isDefined: false, monotonicMs: () => 0 });
  const node = {
    basicStatus: () => state,
    status: () => state,
    atRest: (task: () => void) => task(),
    read: (done: (outcome: object) => void) => done({ kind: state.read }),
  };
  const timers = new Set<() => void>();
  const loop = {
    soon: (task: () => void) => task(),
    after(_delayMs: number, task: () => void) {
      timers.add(task);
      return () => timers.delete(task);
    },
  };
  const released = vi.fn();
  function* backup() {
    try {
      for (const isLast of [false, true]) yield { bytes: Uint8Array.of(1), isLast };
    } finally {
      released();
    }
  }
  const hosted = { kind: "custom", node, machine, replica };
  const headers = { now: () => ({ clusterId: 1n, memberId: 1n, raftTerm: 1n }) };
  const host = { loop, backup };
  const guard = new AccessGuard(host as never, null);
  const handler = snapshotHandler({ host, guard, hosted, headers } as never);
  const open = () => {
    const write = vi.fn<(response: unknown, onRead: () => void) => void>();
    const end = vi.fn<(error?: RpcError) => void>();
    const caller = { header: (name: string) => requestHeaders[name] };
    handler({ caller, cancelled: false, onClose() {}, write, end } as never);
    return { write, end };
  };
  return { open, timers, released };
}

test.each([
  ["cannot reach its leader", { read: "refused" }, Status.UNAVAILABLE],
  ["has no leader", { leaderId: null, read: "refused" }, Status.UNAVAILABLE],
  ["leads without a quorum", { leaderId: 1, read: "refused" }, Status.UNAVAILABLE],
  ["has a state on disk that is ahead of the log", { storedIndex: 6 }, Status.DATA_LOSS],
])("a node refuses every backup if it %s", (_condition, state, code) => {
  const { open } = serve(state);
  for (let count = 0; count <= SNAPSHOT_STREAMS_MAX.value; count += 1) {
    const { write, end } = open();
    expect(end.mock.calls).toMatchObject([[{ code }]]);
    expect(write).not.toHaveBeenCalled();
  }
});

const RESCUE = { "raftarium-allow-excluded": "true" };

test.each([
  ["unapplied entries", { commitIndex: 6 }],
  ["no data", { appliedIndex: 0, commitIndex: 0 }],
])("a node without a leader refuses a rescue if it has %s", (_condition, state) => {
  const { end } = serve({ leaderId: null, ...state }, RESCUE).open();
  expect(end.mock.calls).toMatchObject([[{ code: Status.UNAVAILABLE }]]);
});

test("a node without a leader serves a rescue once it has applied all committed entries", () => {
  const { open, timers } = serve({ leaderId: null, read: "refused" }, RESCUE);
  const { write, end } = open();
  for (let count = 0; count < 2; count += 1) write.mock.lastCall![1]();
  expect(end.mock.calls).toEqual([[]]);
  expect(timers.size).toBe(0);
});

test.each([
  ["was removed", { exclusion: "removed" }],
  ["was superseded", { exclusion: "superseded", leaderId: null }],
  ["runs at an unexpected address", { expectedAt: "one:1", leaderId: null }],
])("a node that %s serves a backup only on explicit request", (_condition, exclusion) => {
  const state = { ...exclusion, read: "refused" };
  const refused = serve(state).open();
  expect(refused.end.mock.lastCall![0]!.details).toMatch(/--endpoints .* --allow-excluded/);
  expect(refused.write).not.toHaveBeenCalled();
  expect(serve(state, RESCUE).open().write).toHaveBeenCalled();
});

test("the idle timeout fails a backup, releases its snapshot and starts a waiting one", () => {
  const { open, timers, released } = serve();
  const [idle] = Array.from({ length: SNAPSHOT_STREAMS_MAX.value }, open);
  const waiting = open();
  expect(waiting.write).not.toHaveBeenCalled();
  const [expire] = timers;
  expire!();
  expect(idle!.end.mock.calls).toMatchObject([[{ code: Status.DEADLINE_EXCEEDED }]]);
  expect(released).toHaveBeenCalledOnce();
  expect(waiting.write).toHaveBeenCalledOnce();
});

test("the idle timeout begins again with each chunk, so a backup may take any time", () => {
  const { open, timers } = serve();
  const { write, end } = open();
  const [first] = timers;
  write.mock.lastCall![1]();
  expect([timers.size, timers.has(first!)]).toEqual([1, false]);
  write.mock.lastCall![1]();
  expect([timers.size, end.mock.calls]).toEqual([0, [[]]]);
});
