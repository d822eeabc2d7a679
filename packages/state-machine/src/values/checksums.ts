/**
 * Keeps the checksum of each applied entry until it has been compared with a checkpoint, the log
 * entry that records the checksums on which a majority agrees. A byte-level state machine may supply
 * checksums. Those of a defined one only say whether it rejected the command.
 */
import { ByteWriter, crc32c } from "@raftarium/bytes";
import { assert } from "@raftarium/raft/assert";
import type { ChecksumRange } from "../replica/base/entries.ts";

/**
 * Matches every checksum. It is used for Raft's own entries, for checkpoints, and for entries that
 * this node did not apply.
 */
export const UNKNOWN_CHECKSUM = 0;
export const REJECTED_CHECKSUM = 1;
export const UNCHANGED_CHECKSUM = 2;
/** The command wrote to the state. It may have written an equal value. */
export const CHANGED_CHECKSUM = 0xffff_ffff;

/**
 * Converts a state machine's hash or checksum to a 32-bit number that is none of the reserved values.
 *
 * @throws TypeError for a value that would not tell states apart
 */
export function checksumOf(hash: unknown): number {
  let bytes: Uint8Array;
  if (ArrayBuffer.isView(hash))
    bytes = new Uint8Array(hash.buffer, hash.byteOffset, hash.byteLength);
  else if (typeof hash === "number" || typeof hash === "bigint" || typeof hash === "string") {
    bytes = new ByteWriter().text(String(hash)).view();
  } else {
    throw new TypeError(
      `expected a hash to be a number, a string or a Uint8Array, got ${typeof hash}`,
    );
  }
  return Math.min(Math.max(crc32c(bytes) >>> 0, UNCHANGED_CHECKSUM + 1), CHANGED_CHECKSUM - 1);
}

/** Returns true if two checksums show that an entry had different effects. */
export function differ(left: number, right: number): boolean {
  if (left === right || left === UNKNOWN_CHECKSUM || right === UNKNOWN_CHECKSUM) return false;
  const higher = Math.max(left, right);
  if (higher === CHANGED_CHECKSUM) return Math.min(left, right) === REJECTED_CHECKSUM;
  // A command that was rejected and one that changed nothing leave the same state.
  return higher > UNCHANGED_CHECKSUM;
}

export class PendingChecksums {
  /** The index of the first checksum. It is meaningless while there is none. */
  #firstIndex = 0;
  #checksums: number[] = [];

  add(index: number, checksum: number): void {
    if (this.#checksums.length === 0) this.#firstIndex = index;
    assert(index >= this.#firstIndex + this.count, "an entry must get only one checksum");
    while (this.#firstIndex + this.#checksums.length < index)
      this.#checksums.push(UNKNOWN_CHECKSUM);
    this.#checksums.push(checksum);
  }

  /** The lowest index that awaits a checkpoint, or Infinity if none does. */
  get firstIndex(): number {
    return this.#checksums.length === 0 ? Infinity : this.#firstIndex;
  }

  get count(): number {
    return this.#checksums.length;
  }

  /** Returns `count` checksums, with `UNKNOWN_CHECKSUM` for the indexes that are not pending. */
  slice(firstIndex: number, count: number): number[] {
    const offset = firstIndex - this.#firstIndex;
    // Fast path: usually all of them are pending, and one copy is far cheaper than many pushes.
    if (offset >= 0 && offset + count <= this.#checksums.length) {
      return this.#checksums.slice(offset, offset + count);
    }
    const checksums: number[] = [];
    for (let at = 0; at < count; at += 1)
      checksums.push(this.#checksums[offset + at] ?? UNKNOWN_CHECKSUM);
    return checksums;
  }

  /** Drops the checksums that a checkpoint covers. Returns the first index that differs, or 0. */
  settle({ firstIndex, checksums }: ChecksumRange): number {
    const covered = Math.max(0, firstIndex + checksums.length - this.#firstIndex);
    let differingIndex = 0;
    for (let at = 0; at < Math.min(covered, this.count); at += 1) {
      const index = this.#firstIndex + at;
      const own = this.#checksums[at]!;
      const recorded = checksums[index - firstIndex] ?? UNKNOWN_CHECKSUM;
      if (differ(own, recorded)) differingIndex ||= index;
    }
    this.#checksums = this.#checksums.slice(covered);
    this.#firstIndex += covered;
    return differingIndex;
  }
}
