/**
 * The `durable` file records how far the WAL is durable. It is kept outside the WAL because a
 * segment that lost its tail looks like one that was never written further. The file may lag behind
 * the WAL but is never ahead of it. It has two slots of 4 KiB each, and one slot is always durable
 * while the other is overwritten.
 */
import { crc32c, getU32, getU64, putU32, putU64 } from "@raftarium/bytes";

import type { DiskCallback, DiskFile } from "./disk.ts";
import { corruptDurable } from "./errors.ts";
import { DURABLE_FILE, DURABLE_TEMPORARY } from "./names.ts";
import type { Space } from "./space.ts";
import { closeAll, run, wait, type Steps } from "./steps.ts";

/** A position up to which the WAL is known to be durable. */
export interface DurableMark {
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
const PLACE_BYTES = 4096;
const MARK_BYTES = 44;

function encodeMark({ sequence, fileBytes, end, chain }: DurableMark, counter: number): Uint8Array {
  const bytes = new Uint8Array(MARK_BYTES);
  putU32(bytes, 0, MAGIC);
  putU64(bytes, 4, counter);
  putU64(bytes, 12, sequence);
  putU64(bytes, 20, fileBytes);
  putU64(bytes, 28, end);
  putU32(bytes, 36, chain);
  putU32(bytes, 40, crc32c(bytes, 0, 40));
  return bytes;
}

/** Decodes the given slot. Returns null if the slot is empty or corrupt. */
function decodeMark(bytes: Uint8Array, place: number): Omit<FoundDurableFile, "file"> | null {
  const at = place * PLACE_BYTES;
  if (at + MARK_BYTES > bytes.length || getU32(bytes, at) !== MAGIC) return null;
  if (getU32(bytes, at + 40) !== crc32c(bytes, at, at + 40)) return null;
  const mark = {
    sequence: getU64(bytes, at + 12),
    fileBytes: getU64(bytes, at + 20),
    end: getU64(bytes, at + 28),
    chain: getU32(bytes, at + 36),
  };
  return { mark, counter: getU64(bytes, at + 4), place };
}

/** Opens the `durable` file of an earlier process and returns it with its newest position. */
export function* readDurableFile(space: Space): Steps<FoundDurableFile> {
  const file = yield* space.openFile(DURABLE_FILE);
  const bytes = yield* space.read(file, DURABLE_FILE, 0, PLACE_BYTES + MARK_BYTES);
  const [newest, older] = [decodeMark(bytes, 0), decodeMark(bytes, 1)]
    .filter((one) => one !== null)
    .toSorted((a, b) => b.counter - a.counter);
  if (newest === undefined) return yield* space.refuse(corruptDurable());
  // If both slots are valid, only the older one is certain to be durable, so overwrite the newer
  // one.
  return { ...newest, file, place: older === undefined ? 1 - newest.place : newest.place };
}

export interface FoundDurableFile {
  readonly file: DiskFile;
  readonly mark: DurableMark;
  readonly counter: number;
  /** The slot to overwrite next. */
  readonly place: number;
}

/**
 * Keeps the `durable` file up to date. If there is no space to create the file, the WAL works
 * without it.
 */
export class DurableFile {
  readonly #space: Space;
  #file: DiskFile | null;
  #counter: number;
  /** The slot to overwrite next. The other slot is durable. */
  #place: number;
  #busy = false;
  /** Resumes a write that is waiting for the one in flight to complete. */
  #waiting: (() => void) | null = null;

  constructor(space: Space, found: FoundDurableFile | null) {
    this.#space = space;
    this.#file = found?.file ?? null;
    this.#counter = found?.counter ?? 0;
    this.#place = found?.place ?? 0;
  }

  get fileBytes(): number {
    return this.#file === null ? 0 : 2 * PLACE_BYTES;
  }

  /** Records the position and calls `done` once it is durable. */
  write(mark: DurableMark, done: () => void): void {
    run(this.#write(mark), done);
  }

  *#write(mark: DurableMark): Steps {
    if (this.#busy) {
      yield* wait((next) => {
        this.#waiting = next;
      });
    }
    this.#busy = true;
    if (this.#file === null) yield* this.#create(mark);
    else yield* this.#writeThrough(this.#file, mark);
    this.#rest();
  }

  /**
   * Records the position without an fsync and without waiting. Does nothing if a write is in
   * flight.
   */
  note(mark: DurableMark): void {
    if (this.#busy || this.#file === null) return;
    this.#busy = true;
    const bytes = this.#next(mark);
    const rest = (): void => this.#rest();
    const written = this.#space.guard("write", DURABLE_FILE, rest, rest);
    this.#file.write([bytes], this.#place * PLACE_BYTES, written);
  }

  close(done: () => void): void {
    run(closeAll([this.#file]), done);
    this.#file = null;
  }

  #next(mark: DurableMark): Uint8Array {
    this.#counter += 1;
    return encodeMark(mark, this.#counter);
  }

  /**
   * Writes the next slot durably. Returns false on a full disk, because some file systems need new
   * space even to overwrite. The recorded position then lags behind.
   */
  *#writeThrough(file: DiskFile, mark: DurableMark): Steps<boolean> {
    const bytes = this.#next(mark);
    const write = (done: DiskCallback): void =>
      file.writeThrough([bytes], this.#place * PLACE_BYTES, done);
    const written = yield* this.#space.try("write", DURABLE_FILE, write);
    if (written) this.#place = 1 - this.#place;
    return written;
  }

  #rest(): void {
    this.#busy = false;
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.();
  }

  /**
   * Creates the file under a temporary name first, because a `durable` file without a valid slot
   * counts as corrupt.
   */
  *#create(mark: DurableMark): Steps {
    const path = DURABLE_TEMPORARY;
    const file = yield* wait<DiskFile | null>((next) =>
      this.#space.createFile(path, 2 * PLACE_BYTES, next),
    );
    if (file === null) return;
    if (yield* this.#writeThrough(file, mark)) {
      yield* this.#space.rename(path, DURABLE_FILE);
      this.#file = file;
    } else {
      yield* closeAll([file]);
      yield* this.#space.removeAll([path]);
    }
  }
}
