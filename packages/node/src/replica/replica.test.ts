/** Tests the replica of a custom state machine without a node: formats, checkpoints and state on disk. */
import { describe, expect, test, vi } from "vitest";
import type { RecoveredState } from "@raftarium/raft";
import { defineStateMachine } from "../machine/define.ts";
import type { StateMachine } from "../ports.ts";
import { loggedCommand, openSession } from "../sessions/commands.ts";
import { withSessions } from "../sessions/with-sessions.ts";
import {
  REJECTED_CHECKSUM,
  UNCHANGED_CHECKSUM,
  UNKNOWN_CHECKSUM,
  majorityChecksums,
} from "./checksums.ts";
import { checkpointEntry, timestampedEntry, versionSwitchEntry } from "./entries.ts";
import { Replica } from "./replica.ts";

/**
 * Returns a replica of a state machine that keeps a sum. With `storedIndex`, the state machine
 * counts as storing its own state on disk.
 */
function replicaOf(overrides: Partial<StateMachine> = {}, start = 0) {
  const state = { sum: start };
  const machine: StateMachine = {
    apply: ([add]) => ({ result: Uint8Array.of((state.sum += add!)), changes: [] }),
    query: () => Uint8Array.of(state.sum),
    snapshot: () => [Uint8Array.of(state.sum)].values(),
    restore: () => ({ write: ([sum]) => void (state.sum = sum!), end() {} }),
    describe: () => "",
    rows: () => [],
    ...overrides,
  };
  const replica = new Replica(machine, false);
  const { replicated } = replica;
  return {
    machine,
    replica,
    state,
    apply: (entry: Uint8Array, index: number) => replicated.apply(entry, index),
    snapshot: () => replicated.snapshot(),
    restore: (index?: number) => replicated.restore(index),
  };
}

const add = (amount: number, sequence: number): Uint8Array =>
  timestampedEntry(
    5,
    loggedCommand(Uint8Array.of(amount), { session: 2, sequence, answeredThrough: 0 }),
  );
const LOG = [
  versionSwitchEntry(1, 9),
  timestampedEntry(5, openSession()),
  add(1, 1),
  add(2, 2),
  add(2, 2),
];

function restore(target: Pick<StateMachine<unknown>, "restore">, bytes: Uint8Array, index: number) {
  const restoring = target.restore(index);
  let count = 0;
  while (count < bytes.length && restoring.isComplete?.() !== true) {
    restoring.write(bytes.subarray(count, (count += 1)));
  }
  restoring.end();
  return count;
}

test("earlier releases can restore a snapshot only if it was taken before the first version switch", () => {
  const { machine, apply, snapshot } = replicaOf();
  const earlier = withSessions(machine, { encode: (bytes) => bytes, decode: (bytes) => bytes });
  apply(Uint8Array.of(3), 1);
  expect(Buffer.concat([...snapshot()])).toEqual(Buffer.concat([...earlier.snapshot()]));
  apply(versionSwitchEntry(1, 9), 2);
  expect(() => restore(earlier, Buffer.concat([...snapshot()]), 2)).toThrow("a different version");
});

test("a checkpoint confirms the entries whose checksums match, and identifies the first entry that differs", () => {
  const [leader, odd] = [replicaOf(), replicaOf({}, 1)];
  const outcomes = [leader, odd].map(({ apply, replica }) => {
    for (const [at, entry] of LOG.entries()) apply(entry, at + 1);
    const done = vi.fn();
    replica.whenSettled(4, done);
    expect(done).not.toHaveBeenCalled();
    return done;
  });
  const checkpoint = checkpointEntry(leader.replica.unsettled(100)!);
  for (const { apply } of [leader, odd]) apply(checkpoint, 6);
  expect(outcomes.map((done) => done.mock.calls)).toEqual([[[true]], [[false]]]);
  expect([odd.replica.divergedIndex, odd.replica.maySnapshot(6)]).toEqual([3, false]);
  restore(odd, Buffer.concat([...leader.snapshot()]), 6);
  expect([odd.replica.divergedIndex, odd.state.sum]).toEqual([null, 3]);
});

test("a replica has diverged if it skips a command because its larger results filled the session's cache", () => {
  const replicaWith = (resultBytes: number) =>
    replicaOf({ apply: () => ({ result: new Uint8Array(resultBytes), changes: [], checksum: 7 }) });
  const [small, large] = [replicaWith(1), replicaWith(600_000)];
  const log = [...LOG.slice(0, 2), add(1, 2), add(1, 3), add(1, 1)];
  for (const { apply } of [small, large])
    for (const [at, entry] of log.entries()) apply(entry, at + 1);
  const [ofSmall, ofLarge] = [small, large].map(({ replica }) => replica.unsettled(100)!);
  large.apply(checkpointEntry(ofSmall!), 6);
  small.apply(checkpointEntry(ofLarge!), 6);
  expect([small.replica.divergedIndex, large.replica.divergedIndex]).toEqual([5, 5]);
});

test("if two leaders' checkpoints overlap, a replay uses the first one, as the original run did", () => {
  const apply = vi.fn<StateMachine["apply"]>(() => ({ result: Uint8Array.of(), changes: [] }));
  const restarted = replicaOf({ apply });
  const log = [
    ...LOG.slice(0, 4),
    checkpointEntry({ firstIndex: 3, checksums: [7] }),
    checkpointEntry({ firstIndex: 3, checksums: [REJECTED_CHECKSUM, REJECTED_CHECKSUM] }),
  ];
  const entries = log.map((data, at) => ({ kind: "command", index: at + 1, data }));
  const recovered = { snapshot: null, entries, hardState: { commitIndex: 6 } };
  restarted.replica.inspect(recovered as unknown as RecoveredState);
  for (const { data, index } of entries) restarted.apply(data, index);
  expect(apply.mock.calls.map(([, , context]) => context)).toMatchObject([
    { index: 3, wasRejected: false },
    { index: 4, wasRejected: true },
  ]);
});

test.each([
  ["the majority of those that know them", [[7], [UNKNOWN_CHECKSUM], [8], [8], [8]], [8]],
  [
    "one replica, although each differs somewhere",
    [
      [9, 7, 7],
      [7, 9, 7],
      [7, 7, 9],
    ],
    [7, 9, 7],
  ],
  ["the majority", [[7], [8], [8]], [8]],
  ["the leader, in a tie", [[7], [8], [9]], [7]],
  [
    "any replica that knows them",
    [
      [UNKNOWN_CHECKSUM, 7],
      [8, 7],
    ],
    [8, 7],
  ],
  [
    "the leader, if the others changed nothing either",
    [[REJECTED_CHECKSUM], [UNCHANGED_CHECKSUM], [UNCHANGED_CHECKSUM]],
    [REJECTED_CHECKSUM],
  ],
])("the checksums of %s prevail", (_, lists, expected) => {
  expect(majorityChecksums(lists)).toEqual(expected);
});

test("the checksum of a version switch is the same in every release, because logs store it", () => {
  const shared = { at: new Date(1), bytes: Uint8Array.of(1), tags: new Set([2n, null]) };
  // The state fills several chunks of a snapshot.
  const rows = new Map(Array.from({ length: 3000 }, (_, id) => [`row ${id}`, [id / 2, shared]]));
  const definition = defineStateMachine({ name: "rows", initial: () => ({ rows }), apply() {} });
  const replica = new Replica(definition.create(), true);
  replica.replicated.apply(versionSwitchEntry(1, 9), 1);
  expect(replica.checksums(1, 1)).toMatchInlineSnapshot(`
    [
      3577129402,
    ]
  `);
});

test("a state machine whose apply returns a promise causes an error", () => {
  const { apply } = replicaOf({ apply: () => Promise.reject(new Error("late")) as never });
  expect(() => apply(Uint8Array.of(1), 1)).toThrow("expected apply to be synchronous");
});

describe("a state machine on disk", () => {
  const first = replicaOf({ storedIndex: () => 0 });
  for (const [at, entry] of LOG.slice(0, 3).entries()) first.apply(entry, at + 1);
  const snapshot = Buffer.concat([...first.snapshot()]);

  test("an on-disk state machine neither restores nor replays what it has stored, and still discards duplicates", () => {
    const restarted = replicaOf({ storedIndex: () => 4 }, 3);
    expect(restore(restarted, snapshot, 3)).toBeLessThan(snapshot.length);
    expect(restarted.replica.maySnapshot(3)).toBe(false);
    restarted.apply(LOG[3]!, 4);
    expect(restarted.apply(LOG[4]!, 5).result).toEqual({ session: "forgotten" });
    restarted.apply(add(4, 3), 6);
    expect(restarted.state.sum).toBe(7);
  });

  test("an on-disk state machine restores a snapshot only if the snapshot includes a command that it lacks", () => {
    const [behind, current] = [2, 3].map((index) => replicaOf({ storedIndex: () => index }, 50));
    for (const each of [behind!, current!]) restore(each, snapshot, 9);
    expect([behind!.state.sum, current!.state.sum]).toEqual([1, 50]);
  });

  test("close aborts a restore in progress before it closes the state machine", () => {
    const calls: string[] = [];
    const restoring = { write() {}, end() {}, abort: () => void calls.push("abort") };
    const each = replicaOf({ restore: () => restoring, close: () => void calls.push("close") });
    each.restore(3).write(snapshot);
    each.replica.close();
    each.replica.close();
    expect(calls).toEqual(["abort", "close"]);
  });

  test("stored state is refused on a new data directory, whose commands it would skip", () => {
    const empty = { snapshot: null, entries: [] } as unknown as RecoveredState;
    expect(() => replicaOf({ storedIndex: () => 4 }).replica.inspect(empty)).toThrow(
      "has applied index 4",
    );
  });
});
