/**
 * The `durable` file records how far the WAL is durable. It is kept outside the WAL because a
 * segment that lost its tail looks like one that was never written further. The file may lag behind
 * the WAL but is never ahead of it. It has two slots of 4 KiB each, and one slot is always durable
 * while the other is overwritten.
 */
import { crc32c, getU32, getU64, putU32, putU64 } from "@raftarium/bytes";
import { assert } from "@raftarium/raft/assert";

import type { DiskCallback, DiskFile } from "../disk.ts";
import { corruptDurableFile } from "../errors.ts";
import { DURABLE_FILE, DURABLE_TEMPORARY_FILE } from "../file-names.ts";
import type { StorageIo } from "../storage-io.ts";
import { closeAll, run, wait, type Coroutine } from "../coroutine.ts";

/** A position up to which the WAL is known to be durable. */
export interface DurablePosition {
  /** The sequence number of the segment. All earlier segments are also durable. */
  readonly sequence: number;
  /** The minimum size of the segment file, in bytes. */
  readonly fileBytes: number;
  /** The end offset of the last durable frame, whose checksum is `chain`. */
  readonly end: number;
  readonly chain: number;
}

/** The ASCII bytes "RfDu" as a little-endian integer. */
const MAGIC = 0x7544_6652;
const SLOT_BYTES = 4096;
const POSITION_BYTES = 44;

function encodeSlot(
  { sequence, fileBytes, end, chain }: DurablePosition,
  counter: number,
): Uint8Array {
  const bytes = new Uint8Array(POSITION_BYTES);
  putU32(bytes, 0, MAGIC);
  putU64(bytes, 4, counter);
  putU64(bytes, 12, sequence);
  putU64(bytes, 20, fileBytes);
  putU64(bytes, 28, end);
  putU32(bytes, 36, chain);
  putU32(bytes, 40, crc32c(bytes, 0, 40));
  return bytes;
}

/**
 * Decodes one of the two slots of the `durable` file. Returns null if the slot is empty or corrupt.
 */
function decodeSlot(bytes: Uint8Array, slot: number): Omit<RecoveredDurableFile, "file"> | null {
  const at = slot * SLOT_BYTES;
  if (at + POSITION_BYTES > bytes.length || getU32(bytes, at) !== MAGIC) return null;
  if (getU32(bytes, at + 40) !== crc32c(bytes, at, at + 40)) return null;
  const position = {
    sequence: getU64(bytes, at + 12),
    fileBytes: getU64(bytes, at + 20),
    end: getU64(bytes, at + 28),
    chain: getU32(bytes, at + 36),
  };
  return { position, counter: getU64(bytes, at + 4), slot };
}

/** Opens the `durable` file of an earlier process and returns it with its newest position. */
export function* readDurableFile(io: StorageIo): Coroutine<RecoveredDurableFile> {
  const file = yield* io.openFile(DURABLE_FILE);
  const bytes = yield* io.read(file, DURABLE_FILE, 0, SLOT_BYTES + POSITION_BYTES);
  const [newest, older] = [decodeSlot(bytes, 0), decodeSlot(bytes, 1)]
    .filter((one) => one !== null)
    .toSorted((a, b) => b.counter - a.counter);
  if (newest === undefined) return yield* io.abort(corruptDurableFile());
  // If both slots of the `durable` file are valid, only the older one is certain to be on disk, so
  // overwrite the newer one.
  return { ...newest, file, slot: older === undefined ? 1 - newest.slot : newest.slot };
}

export interface RecoveredDurableFile {
  readonly file: DiskFile;
  readonly position: DurablePosition;
  readonly counter: number;
  /** Which of the `durable` file's two slots to overwrite next. */
  readonly slot: number;
}

/**
 * Keeps the `durable` file up to date. If there is no space to create the file, the WAL works
 * without it.
 */
export class DurableFile {
  readonly #io: StorageIo;
  #file: DiskFile | null;
  #counter: number;
  /**
   * Which of the `durable` file's two slots to overwrite next. The other slot is safely on disk.
   */
  #slot: number;
  #busy = false;
  /** The callback that resumes a queued write once the write in flight completes. */
  #waiting: (() => void) | null = null;

  constructor(io: StorageIo, recovered: RecoveredDurableFile | null) {
    this.#io = io;
    this.#file = recovered?.file ?? null;
    this.#counter = recovered?.counter ?? 0;
    this.#slot = recovered?.slot ?? 0;
  }

  get fileBytes(): number {
    return this.#file === null ? 0 : 2 * SLOT_BYTES;
  }

  /** Records the position and calls `done` once it is durable. */
  write(position: DurablePosition, done: () => void): void {
    run(this.#write(position), done);
  }

  *#write(position: DurablePosition): Coroutine {
    if (this.#busy) {
      assert(this.#waiting === null, "at most one write may wait for the `durable` file");
      yield* wait((next) => {
        this.#waiting = next;
      });
    }
    assert(!this.#busy, "the two slots of the `durable` file must not be written at once");
    this.#busy = true;
    if (this.#file === null) yield* this.#create(position);
    else yield* this.#writeThrough(this.#file, position);
    this.#release();
  }

  /**
   * Records the position without an fsync and without waiting. Does nothing if a write is in
   * flight.
   */
  writeUnsynced(position: DurablePosition): void {
    if (this.#busy || this.#file === null) return;
    this.#busy = true;
    const bytes = this.#encodeNext(position);
    const release = (): void => this.#release();
    const written = this.#io.guard("write", DURABLE_FILE, release, release);
    this.#file.write([bytes], this.#slot * SLOT_BYTES, written);
  }

  close(done: () => void): void {
    run(closeAll([this.#file]), done);
    this.#file = null;
  }

  #encodeNext(position: DurablePosition): Uint8Array {
    this.#counter += 1;
    return encodeSlot(position, this.#counter);
  }

  /**
   * Durably writes the position to the next slot of the `durable` file. This can fail on a full
   * disk, because some file systems need new space even to overwrite. It then returns false, and
   * the recorded position lags behind.
   */
  *#writeThrough(file: DiskFile, position: DurablePosition): Coroutine<boolean> {
    const bytes = this.#encodeNext(position);
    const write = (done: DiskCallback): void =>
      file.writeThrough([bytes], this.#slot * SLOT_BYTES, done);
    const written = yield* this.#io.try("write", DURABLE_FILE, write);
    if (written) this.#slot = 1 - this.#slot;
    return written;
  }

  #release(): void {
    assert(this.#busy, "a write of the `durable` file must complete only once");
    this.#busy = false;
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.();
  }

  /**
   * Creates the file under a temporary name first, because a `durable` file without a valid slot
   * counts as corrupt.
   */
  *#create(position: DurablePosition): Coroutine {
    const path = DURABLE_TEMPORARY_FILE;
    const file = yield* wait<DiskFile | null>((next) =>
      this.#io.createFile(path, 2 * SLOT_BYTES, next),
    );
    if (file === null) return;
    if (yield* this.#writeThrough(file, position)) {
      yield* this.#io.rename(path, DURABLE_FILE);
      this.#file = file;
    } else {
      yield* closeAll([file]);
      yield* this.#io.removeAll([path]);
    }
  }
}
