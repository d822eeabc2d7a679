import type { SnapshotChunk } from "@raftarium/node";

import type { DiskCallback, DiskFile } from "./disk.ts";
import { SnapshotFile } from "./snapshot-file.ts";
import {
  BLOCK_DATA_BYTES,
  blockPrefix,
  encodeFooter,
  encodeSnapshotHeader,
} from "./snapshot-format.ts";
import type { SnapshotOwner } from "./snapshot-format.ts";
import type { Space } from "./space.ts";
import { closeAll, run, type Steps } from "./steps.ts";

/**
 * Written chunks are flushed every so often, so that no sync of the log waits behind a large
 * snapshot.
 */
const BYTES_PER_SYNC = 1024 * 1024;

/**
 * Writes the chunks of one snapshot after the other to one temporary file. Takes a chunk at a
 * time: the next one after `done` of the one before.
 */
export class SnapshotWriter {
  readonly #space: Space;
  readonly #owner: SnapshotOwner;
  readonly #path: string;
  #file: DiskFile | null = null;
  #position = 0;
  #headerBytes = 0;
  #blockNumber = 0;
  /** Collects a block whose data comes in several pieces; null until it is needed. */
  #block: Uint8Array | null = null;
  #blockFilled = 0;
  #size = 0;
  #unsyncedBytes = 0;

  constructor(space: Space, owner: SnapshotOwner, path: string) {
    this.#space = space;
    this.#owner = owner;
    this.#path = path;
  }

  /**
   * The result is the finished, synced snapshot (under its temporary name) after the last chunk, and
   * null after the others. `false`: there is no space for it, and nothing is left of it.
   */
  *write(chunk: SnapshotChunk): Steps<SnapshotFile | null | false> {
    if (chunk.offset === 0) {
      yield* this.drop();
      yield* this.#create();
    }
    const file = this.#file;
    if (file === null || chunk.offset !== this.#size) {
      throw new Error(
        `cannot write a chunk of the snapshot at index ${chunk.snapshot.index}: expected offset ` +
          `${file === null ? 0 : this.#size}, got ${chunk.offset}`,
      );
    }
    const pieces = this.#take(chunk);
    const position = this.#position;
    for (const piece of pieces) {
      this.#position += piece.length;
      this.#unsyncedBytes += piece.length;
    }
    // A chunk that is too small for a block is kept for later: nothing is written then, but the
    // callback still comes in a later turn.
    const write = (done: DiskCallback): void => file.write(pieces, position, done);
    if (!(yield* this.#space.insist("write", this.#path, write, mayWait(chunk)))) {
      yield* this.drop();
      return false;
    }
    if (chunk.done || this.#unsyncedBytes >= BYTES_PER_SYNC) {
      this.#unsyncedBytes = 0;
      const startUs = this.#space.disk.nowUs();
      yield* this.#space.do("sync", this.#path, (done) => file.sync(done));
      this.#space.onSync("snapshot", this.#space.disk.nowUs() - startUs);
    }
    if (!chunk.done) return null;
    this.#file = null;
    const header = { metadata: chunk.snapshot, headerBytes: this.#headerBytes };
    return new SnapshotFile(this.#space, file, this.#path, header, this.#size);
  }

  /** Removes what there is of an unfinished snapshot. */
  *drop(): Steps {
    const file = this.#file;
    this.#file = null;
    if (file === null) return;
    yield* this.#space.do("close", this.#path, (done) => file.close(done));
    yield* this.#space.removeAll([this.#path]);
  }

  /** Bytes of the unfinished file. */
  get fileBytes(): number {
    return this.#file === null ? 0 : this.#position;
  }

  /** Closes an unfinished file; what is left of it is removed at the next start. */
  close(done: () => void): void {
    run(closeAll([this.#file]), done);
    this.#file = null;
  }

  *#create(): Steps {
    const open = (done: DiskCallback): void =>
      this.#space.disk.open(this.#path, "create", (error, file) => {
        this.#file = file;
        done(error);
      });
    yield* this.#space.insist("create", this.#path, open);
    this.#position = 0;
    this.#blockNumber = 0;
    this.#blockFilled = 0;
    this.#size = 0;
    this.#unsyncedBytes = 0;
  }

  /** What the chunk adds to the file. */
  #take(chunk: SnapshotChunk): readonly Uint8Array[] {
    const pieces: Uint8Array[] = [];
    if (chunk.offset === 0) {
      const header = encodeSnapshotHeader({ ...this.#owner, metadata: chunk.snapshot });
      this.#headerBytes = header.length;
      pieces.push(header);
    }
    this.#takeBlocks(chunk.data, chunk.done, pieces);
    if (chunk.done) pieces.push(encodeFooter(this.#blockNumber, this.#size));
    return pieces;
  }

  /**
   * Cuts `data` into blocks; the rest waits for more, unless it is the last. A block that lies in
   * `data` as a whole is written from there.
   */
  #takeBlocks(data: Uint8Array, last: boolean, pieces: Uint8Array[]): void {
    let at = 0;
    while (at < data.length) {
      const part = data.subarray(at, at + BLOCK_DATA_BYTES - this.#blockFilled);
      at += part.length;
      const isWhole = part.length === BLOCK_DATA_BYTES || (last && at === data.length);
      if (this.#blockFilled === 0 && isWhole) this.#pushBlock(part, pieces);
      else this.#gather(part, pieces);
    }
    this.#size += data.length;
    if (last && this.#blockFilled > 0) this.#pushGathered(pieces);
  }

  #gather(part: Uint8Array, pieces: Uint8Array[]): void {
    this.#block ??= new Uint8Array(BLOCK_DATA_BYTES);
    this.#block.set(part, this.#blockFilled);
    this.#blockFilled += part.length;
    if (this.#blockFilled === BLOCK_DATA_BYTES) this.#pushGathered(pieces);
  }

  #pushGathered(pieces: Uint8Array[]): void {
    if (this.#block !== null) this.#pushBlock(this.#block.subarray(0, this.#blockFilled), pieces);
    // The disk may still be reading this block, so it is not reused.
    this.#block = null;
    this.#blockFilled = 0;
  }

  #pushBlock(data: Uint8Array, pieces: Uint8Array[]): void {
    pieces.push(blockPrefix(this.#blockNumber, data), data);
    this.#blockNumber += 1;
  }
}

/**
 * Whether a write waits when there is no space. The last chunk of a leader's snapshot must, because
 * the core counts on it. So may a snapshot of a single chunk, which occupies next to nothing
 * meanwhile. All others would keep space from the log.
 */
function mayWait({ origin, offset, done }: SnapshotChunk): boolean {
  return done && (offset === 0 || origin === "received");
}
