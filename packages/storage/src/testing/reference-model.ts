/**
 * A reference model for crash tests: storage must recover the state after some prefix of its
 * writes.
 */
import type { Entry, HardState, RecoveredState } from "@raftarium/node";

import type { OpenedStorage } from "../storage.ts";
import { bytesOf, entry, hardStateOf, snapshotChunk, type StorageFixture } from "./rig.ts";

/** The hard state and log of a node, without its snapshots. */
export interface State {
  readonly hardState: HardState;
  readonly log: readonly Entry[];
}

export interface WriteHistory {
  /**
   * The expected state after 0, 1, 2, … writes on storage's main queue, which excludes local
   * snapshots.
   */
  readonly states: State[];
  /** The index in `states` of the latest acknowledged write. */
  acknowledged: number;
  /**
   * The highest index of an acknowledged snapshot. `requestedSnapshots` maps each requested
   * snapshot's index to its term.
   */
  acknowledgedSnapshot: number;
  readonly requestedSnapshots: Map<number, number>;
}

/**
 * Returns a script (the model's record of writes) that has no writes yet and starts from the
 * recovered state.
 */
export function beginWriteHistory(recovered: RecoveredState): WriteHistory {
  const { hardState, entries: log, snapshot: found } = recovered;
  return {
    states: [{ hardState, log }],
    acknowledged: 0,
    acknowledgedSnapshot: found?.index ?? 0,
    requestedSnapshots: new Map(found === null ? [] : [[found.index, found.term]]),
  };
}

/** Makes one call to storage and records its effect in the model. */
export type StorageStep = (storage: OpenedStorage, script: WriteHistory) => void;

export function persist(hardState: HardState | null, list: Entry[]): StorageStep {
  return (storage, script) => {
    const before = script.states.at(-1)!;
    const first = list[0]?.index ?? Number.MAX_SAFE_INTEGER;
    const log = [...before.log.filter((one) => one.index < first), ...list];
    script.states.push({ hardState: hardState ?? before.hardState, log });
    const number = script.states.length - 1;
    storage.persist({ hardState, entries: list }, () => {
      script.acknowledged = number;
    });
  };
}

export function snapshot(
  origin: "local" | "received",
  index: number,
  term: number,
  size = 700,
): StorageStep {
  return (storage, script) => {
    script.requestedSnapshots.set(index, term);
    const before = script.states.at(-1)!;
    let number = 0;
    if (origin === "received") {
      const matchesSnapshot = before.log.some((one) => one.index === index && one.term === term);
      script.states.push({ ...before, log: matchesSnapshot ? before.log : [] });
      number = script.states.length - 1;
    }
    const data = bytesOf(size, index);
    const half = Math.floor(size / 2);
    const chunk = (offset: number, end: number, done: boolean, onWritten: () => void): void =>
      storage.writeSnapshotChunk(
        snapshotChunk(index, term, { origin, offset, data: data.slice(offset, end), done }),
        onWritten,
      );
    chunk(0, half, false, () => undefined);
    chunk(half, size, true, () => {
      script.acknowledgedSnapshot = Math.max(script.acknowledgedSnapshot, index);
      if (origin === "received") script.acknowledged = number;
    });
  };
}

export const compact =
  (index: number): StorageStep =>
  (storage) =>
    storage.compact(index);

/**
 * Opens storage on a crashed disk, checks the recovered state against the model, and returns the
 * storage.
 */
export function checkRecovery(
  rig: StorageFixture,
  script: WriteHistory,
  label: string,
): OpenedStorage {
  const storage = openOrThrow(rig, label);
  const { recovered } = storage;
  const snapshotIndex = recovered.snapshot?.index ?? 0;
  const { commitIndex } = recovered.hardState;
  if (commitIndex < snapshotIndex || commitIndex > snapshotIndex + recovered.entries.length) {
    throw new Error(
      `${label}: commit index ${commitIndex} is outside the log that follows snapshot ${snapshotIndex}`,
    );
  }
  if (snapshotIndex < script.acknowledgedSnapshot) {
    throw new Error(
      `${label}: snapshot ${script.acknowledgedSnapshot} was acknowledged, but snapshot ${snapshotIndex} was recovered`,
    );
  }
  const snapshotTerm = snapshotIndex === 0 ? 0 : script.requestedSnapshots.get(snapshotIndex);
  if (snapshotTerm === undefined) {
    throw new Error(`${label}: recovered snapshot ${snapshotIndex}, which was never written`);
  }
  const found = describeRecovered(recovered);
  const allowed = script.states
    .slice(script.acknowledged)
    .map((state) => describeState(state, snapshotIndex, snapshotTerm));
  if (!allowed.includes(found)) {
    throw new Error(`${label}: found ${found}, expected one of\n${allowed.join("\n")}`);
  }
  return storage;
}

/**
 * Checks that the recovered state survives another power loss, and that the log then accepts a new
 * entry.
 */
export function checkRecoveryIsDurable(rig: StorageFixture, label: string): void {
  // Stop as soon as opening completes, so that later operations cannot hide a missing fsync.
  const opened: OpenedStorage[] = [];
  rig.startOpen((_, storage) => opened.push(storage!));
  while (opened.length === 0 && rig.step());
  const found = opened[0]!.recovered;
  const second = rig.copy();
  second.disk.crash({ integer: (min) => min });
  const storage = openOrThrow(second, `${label}, after a second power loss`);
  assertEqual(storage.recovered, found, label);
  const next = (found.entries.at(-1)?.index ?? found.snapshot?.index ?? 0) + 1;
  second.persist(storage, { hardState: hardStateOf(99, 1), entries: [entry(next, 99)] });
  const third = openOrThrow(second.copy(), `${label}, after appending one more entry`).recovered;
  const expected = {
    ...found,
    hardState: hardStateOf(99, 1),
    entries: [...found.entries, entry(next, 99)],
  };
  assertEqual(third, expected, label);
}

function assertEqual(found: RecoveredState, expected: RecoveredState, label: string): void {
  const [left, right] = [describeRecovered(found), describeRecovered(expected)];
  if (left !== right) throw new Error(`${label}: found ${left}, expected ${right}`);
}

function openOrThrow(rig: StorageFixture, label: string): OpenedStorage {
  const result = rig.tryOpen();
  if ("code" in result) throw new Error(`${label}: storage failed to open: ${result.message}`);
  return result;
}

function describeRecovered({ hardState, entries: list }: RecoveredState): string {
  return JSON.stringify([hardState.term, hardState.votedFor, list.map(describeEntry)]);
}

function describeEntry(one: Entry): unknown {
  return [one.index, one.term, one.data.length, one.data.at(-1)];
}

/** Describes what recovery should return for `state` together with the given snapshot. */
function describeState(state: State, snapshotIndex: number, snapshotTerm: number): string {
  const { term, votedFor } = state.hardState;
  const after = state.log.filter((one) => one.index > snapshotIndex);
  const known = state.log.find((one) => one.index === snapshotIndex)?.term ?? snapshotTerm;
  // A log that conflicts with the snapshot, or is not contiguous with it, is discarded.
  const matchesSnapshot = known === snapshotTerm && (after[0]?.index ?? 0) <= snapshotIndex + 1;
  return JSON.stringify([term, votedFor, matchesSnapshot ? after.map(describeEntry) : []]);
}
