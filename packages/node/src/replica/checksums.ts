/** Keeps the checksum of each applied entry until a checkpoint has settled it. */
import type { ChecksumRange } from "./entries.ts";

/** The entry is not a command, or this node did not apply it itself. It matches every checksum. */
export const UNKNOWN_CHECKSUM = 0;
export const REJECTED = 1;
export const UNCHANGED = 2;

/** Converts a 32-bit hash to a checksum that is none of the reserved values. */
export function checksumOf(hash: number): number {
  return Math.max(hash >>> 0, UNCHANGED + 1);
}

/** Returns the position of the first entry that had different effects, or -1 if there is none. */
export function firstDifference(left: readonly number[], right: readonly number[]): number {
  return left.findIndex((own, at) => {
    const other = right[at] ?? UNKNOWN_CHECKSUM;
    if (own === other || own === UNKNOWN_CHECKSUM || other === UNKNOWN_CHECKSUM) return false;
    // A command that was rejected and one that changed nothing leave the same state.
    return Math.max(own, other) > UNCHANGED;
  });
}

/**
 * Returns the checksums on which most replicas agree. A tie goes to the first list, which is the
 * leader's, because clients have received the leader's results.
 */
export function majorityChecksums(lists: readonly (readonly number[])[]): readonly number[] {
  const support = lists.map((list) => lists.filter((other) => firstDifference(list, other) < 0));
  const counts = support.map(({ length }) => length);
  const [first, ...others] = support[counts.indexOf(Math.max(...counts))]!;
  return first!.map(
    (own, at) => own || (others.find((list) => list[at])?.[at] ?? UNKNOWN_CHECKSUM),
  );
}

export class PendingChecksums {
  /** The index of the first checksum. It is meaningless while there is none. */
  #firstIndex = 0;
  #checksums: number[] = [];

  add(index: number, checksum: number): void {
    if (this.#checksums.length === 0) this.#firstIndex = index;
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
    const checksums: number[] = [];
    for (let at = 0; at < count; at += 1)
      checksums.push(this.#checksums[offset + at] ?? UNKNOWN_CHECKSUM);
    return checksums;
  }

  /** Drops the checksums that a checkpoint covers. Returns the first index that differs, or null. */
  settle({ firstIndex, checksums }: ChecksumRange): number | null {
    const at = firstDifference(checksums, this.slice(firstIndex, checksums.length));
    const covered = Math.max(0, firstIndex + checksums.length - this.#firstIndex);
    this.#checksums = this.#checksums.slice(covered);
    this.#firstIndex += covered;
    return at < 0 ? null : firstIndex + at;
  }
}
