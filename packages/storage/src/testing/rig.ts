/**
 * A test rig that runs storage on a MemoryDisk and lets the test complete disk operations one at a
 * time.
 */
import type { Entry, HardState, LogWrite, SnapshotChunk, SnapshotMetadata } from "@raftarium/node";

import type { StorageError } from "../errors.ts";
import { MemoryDisk } from "./memory-disk.ts";
import type { MemoryDiskOperation } from "./memory-file.ts";
import { openStorage, type StorageOptions } from "../open.ts";
import type { OpenedStorage } from "../storage.ts";

const CLUSTER = "demo";
const NODE_ID = 3;

/** A seeded linear congruential generator. */
export class SeededRng {
  #state: number;

  constructor(seed: number) {
    this.#state = (seed * 2_654_435_761 + 12_345) >>> 0;
  }

  integer(min: number, max: number): number {
    this.#state = (Math.imul(this.#state, 1_664_525) + 1_013_904_223) >>> 0;
    return min + Math.floor((this.#state / 0x1_0000_0000) * (max - min + 1));
  }
}

export class StorageFixture {
  readonly disk: MemoryDisk;
  readonly fatal: StorageError[] = [];
  /** Every disk operation that was started, in order. */
  readonly trace: MemoryDiskOperation[] = [];
  /** Decides which operations fail. See `MemoryDiskOptions.fault`. */
  fault: (operation: MemoryDiskOperation) => string | null = () => null;
  completed = 0;
  #tasks: (() => void)[] = [];
  readonly #opened: OpenedStorage[] = [];

  constructor(from?: StorageFixture) {
    const options = {
      schedule: (operation: MemoryDiskOperation, complete: () => void) => {
        this.trace.push(operation);
        this.#tasks.push(complete);
      },
      fault: (operation: MemoryDiskOperation) => this.fault(operation),
    };
    this.disk = from === undefined ? new MemoryDisk(options) : from.disk.clone(options);
  }

  /** Returns an independent rig with a copy of the disk, including its unsynced changes. */
  copy(): StorageFixture {
    return new StorageFixture(this);
  }

  /** Completes the oldest pending disk operation. Returns false if there is none. */
  step(): boolean {
    const task = this.#tasks.shift();
    if (task === undefined) return false;
    this.completed += 1;
    task();
    return true;
  }

  /**
   * Completes all pending operations, and runs enough idle ticks for the marker frame to be
   * written.
   */
  run(): void {
    for (const _tick of ["busy", "calm", "marked"]) {
      while (this.step())
        if (this.completed > 1_000_000)
          throw new Error("storage is still not idle after 1,000,000 disk operations");
      this.tick();
    }
  }

  /** Calls `tick` on every storage that this rig opened. */
  tick(): void {
    for (const storage of this.#opened) storage.tick();
  }

  startOpen(
    done: (error: StorageError | null, storage: OpenedStorage | null) => void,
    options: Partial<StorageOptions> = {},
  ): void {
    openStorage(
      {
        disk: this.disk,
        cluster: CLUSTER,
        nodeId: NODE_ID,
        segmentBytes: 4096,
        reserveBytes: 4096,
        onFatal: (error) => this.fatal.push(error),
        ...options,
      },
      (error, storage) => {
        if (storage !== null) this.#opened.push(storage);
        done(error, storage);
      },
    );
  }

  /** Opens storage, runs until the disk is idle, and returns the storage or the error. */
  tryOpen(options: Partial<StorageOptions> = {}): StorageError | OpenedStorage {
    let result: StorageError | OpenedStorage | null = null;
    this.startOpen((error, storage) => {
      result = error ?? storage;
    }, options);
    this.run();
    if (result === null) throw new Error("opening never completed");
    return result;
  }

  open(options: Partial<StorageOptions> = {}): OpenedStorage {
    const result = this.tryOpen(options);
    if ("code" in result) throw new Error(result.message);
    return result;
  }

  /** Opens storage, expects that to fail, and returns the error. */
  openError(options: Partial<StorageOptions> = {}): StorageError {
    const result = this.tryOpen(options);
    if ("code" in result) return result;
    throw new Error("expected opening storage to fail, but it succeeded");
  }

  /** Persists a write and runs until it completes. */
  persist(storage: OpenedStorage, write: Partial<LogWrite>): void {
    let done = false;
    storage.persist({ hardState: null, entries: [], ...write }, () => {
      done = true;
    });
    this.run();
    if (!done) throw new Error("the write never completed");
  }

  /** Writes a snapshot as a single chunk and runs until it completes. */
  snapshot(
    storage: OpenedStorage,
    index: number,
    term: number,
    parts: Partial<SnapshotChunk>,
  ): void {
    let done = false;
    const data = parts.data ?? bytesOf(100, index);
    storage.writeSnapshotChunk(snapshotChunk(index, term, { ...parts, data, done: true }), () => {
      done = true;
    });
    this.run();
    if (!done) throw new Error("the snapshot never completed");
  }

  close(storage: OpenedStorage): void {
    let done = false;
    storage.close(() => {
      done = true;
    });
    this.run();
    if (!done) throw new Error("closing never completed");
  }

  /**
   * Reads a whole snapshot in chunks of `bytesMax`, as a peer would. Returns null if the snapshot
   * does not exist.
   */
  readSnapshot(storage: OpenedStorage, index: number, bytesMax = 1000): Uint8Array | null {
    const all: number[] = [];
    let hasMore = true;
    let exists = true;
    while (hasMore) {
      hasMore = false;
      storage.readSnapshotChunk(index, all.length, bytesMax, (data, last) => {
        if (data === null) exists = false;
        else for (const byte of data) all.push(byte);
        hasMore = data !== null && !last;
      });
      this.run();
    }
    return exists ? Uint8Array.from(all) : null;
  }
}

export function entry(index: number, term: number, size = 20): Entry {
  return { index, term, kind: "command", data: bytesOf(size, index * 7 + term) };
}

export function entries(from: number, to: number, term: number, size = 20): Entry[] {
  return Array.from({ length: to - from + 1 }, (_, at) => entry(from + at, term, size));
}

export function hardStateOf(term: number, votedFor: number | null, commitIndex = 0): HardState {
  return { term, votedFor, commitIndex };
}

export function metadata(index: number, term: number): SnapshotMetadata {
  const configuration = {
    voters: [1, 2, 3],
    votersOutgoing: [],
    learners: [7],
    addresses: { 1: "127.0.0.1:7101", 7: "κόσμος:1" },
  };
  return { index, term, configuration, configurationIndex: 1 };
}

export function snapshotChunk(
  index: number,
  term: number,
  parts: Partial<SnapshotChunk> = {},
): SnapshotChunk {
  return {
    snapshot: metadata(index, term),
    offset: 0,
    data: bytesOf(100, index),
    done: false,
    origin: "local",
    ...parts,
  };
}

/** Returns pseudorandom bytes. A repeating pattern would hide reads and writes at a wrong offset. */
export function bytesOf(length: number, seed: number): Uint8Array {
  const rng = new SeededRng(seed);
  return new Uint8Array(length).map(() => rng.integer(0, 255));
}
