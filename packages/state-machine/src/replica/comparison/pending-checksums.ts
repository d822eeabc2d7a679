/** Keeps the checksum of each applied entry until a checkpoint has recorded that of the majority. */
import { assert } from "@raftarium/raft/assert";
import { UNKNOWN_CHECKSUM, differ } from "../../values/checksums.ts";
import type { ChecksumRange } from "../base/entries.ts";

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
