/**
 * Keeps the checksum of each applied entry until it has been compared with a checkpoint, the log
 * entry that records the checksums on which the replicas agree.
 */
import type { ChecksumRange } from "./entries.ts";

/**
 * Matches every checksum. It is used for Raft's own entries, for checkpoints, and for entries that
 * this node did not apply.
 */
export const UNKNOWN_CHECKSUM = 0;
export const REJECTED_CHECKSUM = 1;
export const UNCHANGED_CHECKSUM = 2;

/** Converts a 32-bit hash to a checksum that is none of the reserved values. */
export function checksumOf(hash: number): number {
  return Math.max(hash >>> 0, UNCHANGED_CHECKSUM + 1);
}

function differ(left: number, right: number): boolean {
  if (left === right || left === UNKNOWN_CHECKSUM || right === UNKNOWN_CHECKSUM) return false;
  // A command that was rejected and one that changed nothing leave the same state.
  return Math.max(left, right) > UNCHANGED_CHECKSUM;
}

/** Returns the position of the first entry that had different effects, or -1 if there is none. */
export function firstDifference(left: readonly number[], right: readonly number[]): number {
  for (let at = 0; at < left.length; at += 1) {
    if (differ(left[at]!, right[at] ?? UNKNOWN_CHECKSUM)) return at;
  }
  return -1;
}

/**
 * Returns the majority's checksum for each entry. A replica that is outvoted at one entry has no
 * vote on later entries. A tie goes to the first list, which is the leader's, because clients have
 * received the leader's results.
 */
export function majorityChecksums(lists: readonly (readonly number[])[]): readonly number[] {
  let remaining = lists;
  return lists[0]!.map((_, at) => {
    let winner = UNKNOWN_CHECKSUM;
    let winnerVotes = 0;
    for (const list of remaining) {
      const checksum = list[at]!;
      if (checksum === UNKNOWN_CHECKSUM) continue;
      let votes = 0;
      for (const other of remaining) if (!differ(checksum, other[at]!)) votes += 1;
      if (votes === remaining.length) return checksum;
      if (votes > winnerVotes) [winner, winnerVotes] = [checksum, votes];
    }
    remaining = remaining.filter((list) => !differ(winner, list[at]!));
    return winner;
  });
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
    // Fast path: usually all of them are pending, and one copy is far cheaper than many pushes.
    if (offset >= 0 && offset + count <= this.#checksums.length) {
      return this.#checksums.slice(offset, offset + count);
    }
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
