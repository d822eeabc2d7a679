/**
 * Helpers for etcd's key ranges. A "name" is a key as a string with one character per byte (see
 * `nameOf`).
 */
import { nameOf } from "@raftarium/bytes";
import { partitionPoint } from "./mvcc/binary-search.ts";
import type { KeyRange } from "./types.ts";

/** Returns true if the range covers every possible key. */
export function isWholeStore({ key, rangeEnd }: KeyRange): boolean {
  return isUnbounded(rangeEnd) && key.length === 1 && key[0] === 0;
}

export function isOneKey({ rangeEnd }: KeyRange): boolean {
  return rangeEnd === undefined || rangeEnd.length === 0;
}

/**
 * Returns true if `rangeEnd` is a single zero byte, which means that the range has no upper bound.
 */
export function isUnbounded(rangeEnd: Uint8Array | undefined): boolean {
  return rangeEnd?.length === 1 && rangeEnd[0] === 0;
}

/** Returns true if the range covers exactly the keys with the prefix `key`. */
export function isPrefixRange({ key, rangeEnd }: KeyRange): boolean {
  const last = key.length - 1;
  return (
    rangeEnd?.length === key.length &&
    rangeEnd[last] === (key[last] as number) + 1 &&
    rangeEnd.every((byte, at) => at === last || byte === key[at])
  );
}

/** A key's immediate successor is the key with a zero byte after it. */
const SUCCESSOR = "\0";

/**
 * Returns the exclusive end of a range as a name (see `nameOf`), or null if the range is unbounded.
 * `rangeEnd` has the same meaning as in `KeyRange`.
 */
export function endNameOf(startName: string, rangeEnd: Uint8Array | undefined): string | null {
  if (rangeEnd === undefined || rangeEnd.length === 0) return startName + SUCCESSOR;
  return isUnbounded(rangeEnd) ? null : nameOf(rangeEnd);
}

interface NameRange {
  readonly start: string;
  /** The exclusive end, or null if the range is unbounded. */
  readonly end: string | null;
}

/**
 * A set of key names, stored as ranges. A lookup is one binary search, even if the added ranges
 * overlap.
 */
export class NameRanges {
  #ranges: NameRange[] = [];
  /** True if `#ranges` is sorted and disjoint. */
  #isNormalized = true;

  get isEmpty(): boolean {
    return this.#ranges.length === 0;
  }

  add(start: string, end: string | null): void {
    this.#ranges.push({ start, end });
    this.#isNormalized = false;
  }

  addAll(others: NameRanges): void {
    for (const { start, end } of others.#ranges) this.add(start, end);
  }

  has(name: string): boolean {
    const before = this.#lastFrom(name);
    return before !== undefined && (before.end === null || name < before.end);
  }

  /** Returns true if the set contains every name in [start, end). */
  hasAll(start: string, end: string | null): boolean {
    const before = this.#lastFrom(start);
    if (before === undefined || before.end === null) return before !== undefined;
    return start < before.end && end !== null && end <= before.end;
  }

  /** Returns the last range that starts at or before `name`. */
  #lastFrom(name: string): NameRange | undefined {
    if (!this.#isNormalized) this.#normalize();
    return this.#ranges[partitionPoint(this.#ranges, ({ start }) => start <= name) - 1];
  }

  #normalize(): void {
    const sorted = this.#ranges.toSorted((left, right) =>
      left.start < right.start ? -1 : left.start > right.start ? 1 : 0,
    );
    const disjoint: NameRange[] = [];
    for (const range of sorted) {
      const last = disjoint.at(-1);
      if (last === undefined || (last.end !== null && last.end < range.start)) disjoint.push(range);
      else if (last.end !== null && (range.end === null || range.end > last.end)) {
        disjoint[disjoint.length - 1] = { start: last.start, end: range.end };
      }
    }
    this.#ranges = disjoint;
    this.#isNormalized = true;
  }
}
