/** The model checker's model of a node's storage: its disk, its pending writes and its snapshots. */
import { decodeConfiguration } from "@raftarium/raft";
import type { Effect, Entry, HardState, Input, SnapshotMetadata } from "@raftarium/raft";

/**
 * The state machine is the list of the applied entries, so that the invariants can still compare the
 * part of a log that was compacted.
 */
export interface Snapshot {
  readonly metadata: SnapshotMetadata;
  /** The entries up to the snapshot's index, formatted by `entryText`. */
  readonly log: readonly string[];
}

export interface Disk {
  readonly hardState: HardState;
  readonly snapshot: Snapshot | null;
  /** The entries after the snapshot. */
  readonly entries: readonly Entry[];
}

export interface PendingWrite {
  readonly ticket: number;
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  /** The leader's snapshot, if this write is its last chunk. */
  readonly snapshot: Snapshot | null;
}

export interface NodeStorage {
  readonly disk: Disk;
  readonly pending: readonly PendingWrite[];
  /** The chunks of an incomplete snapshot. */
  readonly incoming: string;
}

export const EMPTY_DISK: Disk = {
  hardState: { term: 0, votedFor: null, commitIndex: 0 },
  snapshot: null,
  entries: [],
};

/** The length of an entry in a snapshot, such as `1a `. */
export const SNAPSHOT_CHUNK_BYTES = 3;

/** Returns the storage of a node that starts from `disk`. */
export function storageOf(disk: Disk): NodeStorage {
  return { disk, pending: [], incoming: "" };
}

/** Returns the storage after the core has handed it a write. */
export function submitWrite(
  storage: NodeStorage,
  effect: Extract<Effect, { kind: "persist" | "persist-snapshot-chunk" }>,
): NodeStorage {
  const { ticket } = effect;
  if (effect.kind === "persist") {
    const write = { ticket, hardState: effect.hardState, entries: effect.entries, snapshot: null };
    return { ...storage, pending: [...storage.pending, write] };
  }
  const text = storage.incoming.slice(0, effect.offset) + String.fromCharCode(...effect.data);
  const snapshot = effect.done
    ? { metadata: effect.snapshot, log: text.trimEnd().split(" ") }
    : null;
  const pending = [...storage.pending, { ticket, hardState: null, entries: [], snapshot }];
  return { disk: storage.disk, pending, incoming: effect.done ? "" : text };
}

/** Returns the storage after its oldest `count` pending writes have become durable. */
export function completeWrites(storage: NodeStorage, count: number): NodeStorage {
  const disk = storage.pending.slice(0, count).reduce(applyWrite, storage.disk);
  return { ...storage, disk, pending: storage.pending.slice(count) };
}

/** A write is atomic. Entries replace the log from their first index, and a snapshot replaces all of it. */
function applyWrite(disk: Disk, { hardState, entries, snapshot }: PendingWrite): Disk {
  if (snapshot !== null) return { ...disk, snapshot, entries: [] };
  const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
  return {
    ...disk,
    hardState: hardState ?? disk.hardState,
    entries: [...disk.entries.filter(({ index }) => index < first), ...entries],
  };
}

/** Returns the storage after the node has saved a snapshot of its own. No write may be pending. */
export function saveSnapshot(storage: NodeStorage, metadata: SnapshotMetadata): NodeStorage {
  const { disk } = storage;
  const snapshot = { metadata, log: logOnDisk(disk).slice(0, metadata.index) };
  const entries = disk.entries.filter(({ index }) => index > metadata.index);
  return { ...storage, disk: { ...disk, snapshot, entries } };
}

/** Returns the last snapshot that storage was given, which may not be durable yet. */
export function latestSnapshot({ disk, pending }: NodeStorage): Snapshot | null {
  return pending.findLast(({ snapshot }) => snapshot !== null)?.snapshot ?? disk.snapshot;
}

/** Returns storage's response to a leader that reads a chunk of its snapshot. */
export function readChunk(
  { snapshot }: Disk,
  { to, snapshotIndex, offset, bytesMax }: Extract<Effect, { kind: "read-snapshot-chunk" }>,
): Input {
  const chunk = { kind: "snapshot-chunk", to, snapshotIndex, offset } as const;
  if (snapshot?.metadata.index !== snapshotIndex) return { ...chunk, data: null, done: false };
  const bytes = new TextEncoder().encode(`${snapshot.log.join(" ")} `);
  const end = offset + bytesMax;
  return { ...chunk, data: bytes.slice(offset, end), done: end >= bytes.length };
}

/** Returns all durable entries, including those in the snapshot. */
export function logOnDisk({ snapshot, entries }: Disk): string[] {
  return [...(snapshot?.log ?? []), ...entries.map(entryText)];
}

/**
 * Formats an entry. `2a` is the first command, in term 2. `3-` is the no-op of term 3. `3{1,2}` is
 * a configuration with voters 1 and 2, and `3{1,2|1,3}` is a joint one whose outgoing voters are 1
 * and 3.
 */
export function entryText({ term, kind, data }: Entry): string {
  if (kind === "configuration") {
    const { voters, votersOutgoing } = decodeConfiguration(data)!;
    const before = votersOutgoing.length === 0 ? "" : `|${votersOutgoing.join()}`;
    return `${term}{${voters.join()}${before}}`;
  }
  return `${term}${kind === "command" ? String.fromCharCode(96 + data[0]!) : "-"}`;
}
