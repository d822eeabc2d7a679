/** Opens, verifies and reads completed snapshot files. */
import { knob } from "@raftarium/knobs";
import type { SnapshotMetadata } from "@raftarium/node";

import type { DiskFile } from "../disk.ts";
import { corruptSnapshot, wrongOwnerError, unknownFormat, type StorageError } from "../errors.ts";
import { FORMAT_VERSION } from "../wal/records.ts";
import {
  BLOCK_DATA_BYTES,
  BLOCK_PREFIX_BYTES,
  FOOTER_BYTES,
  HEADER_BYTES_MAX,
  HEADER_PREFIX_BYTES,
  blockLength,
  blockOffset,
  decodeFooter,
  decodeHeaderPrefix,
  decodeSnapshotHeader,
  isBlockValid,
  type StorageOwner,
} from "./snapshot-format.ts";
import type { StorageIo } from "../storage-io.ts";
import { wait, type Coroutine } from "../coroutine.ts";

/** The number of blocks verified per read during opening (1 MiB). */
const BLOCKS_PER_READ = knob("snapshot.blocksPerRead", 16, [1, 3]);

interface ParsedHeader {
  readonly metadata: SnapshotMetadata;
  readonly headerBytes: number;
}

/**
 * A completed snapshot file, open for reading. Corruption is fatal to storage, like a disk failure.
 */
export class SnapshotFile {
  readonly metadata: SnapshotMetadata;
  /** The size of the snapshot data in bytes. */
  readonly size: number;
  /** The size of the file, including header, block prefixes and footer. */
  readonly fileBytes: number;
  path: string;
  /** True while a reader has started reading the snapshot but has not yet reached its end. */
  streaming = false;
  readonly #io: StorageIo;
  readonly #file: DiskFile;
  readonly #headerBytes: number;
  #reads = 0;
  #closing: (() => void) | null = null;

  constructor(
    io: StorageIo,
    file: DiskFile,
    path: string,
    { metadata, headerBytes }: ParsedHeader,
    size: number,
  ) {
    this.#io = io;
    this.#file = file;
    this.path = path;
    this.metadata = metadata;
    this.#headerBytes = headerBytes;
    this.size = size;
    this.fileBytes =
      headerBytes +
      size +
      Math.ceil(size / BLOCK_DATA_BYTES.value) * BLOCK_PREFIX_BYTES +
      FOOTER_BYTES;
  }

  /**
   * Reads up to `bytesMax` bytes of data from `offset`, and verifies the checksum of every block
   * read. `last` is true at the end of the snapshot.
   */
  read(offset: number, bytesMax: number, done: (data: Uint8Array, last: boolean) => void): void {
    const end = Math.min(this.size, offset + bytesMax);
    const last = end === this.size;
    const first = Math.floor(offset / BLOCK_DATA_BYTES.value);
    const count = end > offset ? Math.floor((end - 1) / BLOCK_DATA_BYTES.value) - first + 1 : 0;
    this.streaming = !last;
    this.#readBlocks(first, count, (data) => {
      const start = offset - first * BLOCK_DATA_BYTES.value;
      done(data.subarray(start, start + end - offset), last);
    });
  }

  /** Verifies the checksum of every block, reading 1 MiB at a time. */
  *verify(): Coroutine {
    for (
      let first = 0;
      first * BLOCK_DATA_BYTES.value < this.size;
      first += BLOCKS_PER_READ.value
    ) {
      yield* wait((next) => this.#readBlocks(first, BLOCKS_PER_READ.value, () => next()));
    }
  }

  /** Closes the file once no read is in flight. */
  close(done: () => void): void {
    this.#closing = done;
    this.#closeIfIdle();
  }

  #closeIfIdle(): void {
    const done = this.#closing;
    if (done === null || this.#reads > 0) return;
    this.#closing = null;
    // Ignore errors from close, because the file has no unsynced data.
    this.#file.close(() => done());
  }

  /**
   * Reads `count` blocks starting at block `first`, and passes their concatenated data to `done`.
   */
  #readBlocks(first: number, count: number, done: (data: Uint8Array) => void): void {
    const start = blockOffset(this.#headerBytes, first);
    const end = Math.min(first + count, Math.ceil(this.size / BLOCK_DATA_BYTES.value));
    let length = 0;
    for (let number = first; number < end; number += 1) {
      length += BLOCK_PREFIX_BYTES + blockLength(this.size, number);
    }
    this.#reads += 1;
    this.#file.read(start, length, (error, bytes) => {
      this.#reads -= 1;
      const join = (): void => this.#joinBlocks(bytes, first, end, done);
      this.#io.guard("read", this.path, join)(error);
      this.#closeIfIdle();
    });
  }

  /** Verifies the blocks and concatenates their data in place by removing the block prefixes. */
  #joinBlocks(
    bytes: Uint8Array,
    first: number,
    end: number,
    done: (data: Uint8Array) => void,
  ): void {
    let at = 0;
    let joined = 0;
    for (let number = first; number < end; number += 1) {
      const length = blockLength(this.size, number);
      if (!isBlockValid(bytes, at, number, length)) {
        const offset = blockOffset(this.#headerBytes, number);
        const reason = `the checksum of block ${number} is wrong`;
        this.#io.fail(corruptSnapshot(this.path, offset, reason));
        return;
      }
      const next = at + BLOCK_PREFIX_BYTES + length;
      bytes.copyWithin(joined, at + BLOCK_PREFIX_BYTES, next);
      joined += length;
      at = next;
    }
    done(bytes.subarray(0, joined));
  }
}

/**
 * Opens a completed snapshot, verifies its header and footer, and checks that it belongs to this node.
 */
export function* openSnapshotFile(
  io: StorageIo,
  path: string,
  fileBytes: number,
  owner: StorageOwner,
): Coroutine<SnapshotFile> {
  const file = yield* io.openFile(path);
  const headerBytesMax = Math.min(fileBytes, HEADER_PREFIX_BYTES + HEADER_BYTES_MAX);
  const header = checkHeader(path, yield* io.read(file, path, 0, headerBytesMax), owner);
  if ("code" in header) return yield* io.abort(header);
  const footerAt = Math.max(0, fileBytes - FOOTER_BYTES);
  const size = decodeFooter(yield* io.read(file, path, footerAt, FOOTER_BYTES)) ?? -1;
  const snapshot = new SnapshotFile(io, file, path, header, size);
  if (size < 0 || snapshot.fileBytes !== fileBytes) {
    const reason = "the end of the file is missing or damaged";
    return yield* io.abort(corruptSnapshot(path, footerAt, reason));
  }
  return snapshot;
}

function checkHeader(
  path: string,
  bytes: Uint8Array,
  owner: StorageOwner,
): ParsedHeader | StorageError {
  const prefix = decodeHeaderPrefix(bytes);
  if (prefix === null)
    return corruptSnapshot(path, 0, "the file does not start with a snapshot header");
  const { headerBytes, formatVersion } = prefix;
  const header =
    headerBytes <= bytes.length ? decodeSnapshotHeader(bytes.subarray(0, headerBytes)) : null;
  if (formatVersion !== FORMAT_VERSION) {
    return header === null
      ? unknownFormat(path, FORMAT_VERSION, formatVersion)
      : corruptSnapshot(path, 4, "the format version does not match the header");
  }
  if (header === null) return corruptSnapshot(path, 0, "the checksum of the header is wrong");
  if (header.cluster !== owner.cluster || header.nodeId !== owner.nodeId) {
    return wrongOwnerError(path, describeOwner(owner), describeOwner(header));
  }
  return { metadata: header.metadata, headerBytes };
}

export function describeOwner(owner: StorageOwner): string {
  return `node ${owner.nodeId} of cluster "${owner.cluster}"`;
}
