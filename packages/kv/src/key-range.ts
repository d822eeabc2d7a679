/** What etcd's ranges of keys amount to. */
import { nameOf } from "@raftarium/bytes";
import { countOf } from "./mvcc/search.ts";
import type { KeyRange } from "./types.ts";

/** From the lowest key on, without an end. */
export function isWholeStore({ key, rangeEnd }: KeyRange): boolean {
  return isEndless(rangeEnd) && key.length === 1 && key[0] === 0;
}

export function isOneKey({ rangeEnd }: KeyRange): boolean {
  return rangeEnd === undefined || rangeEnd.length === 0;
}

/** One zero byte: no end. */
export function isEndless(rangeEnd: Uint8Array | undefined): boolean {
  return rangeEnd?.length === 1 && rangeEnd[0] === 0;
}

/** All keys that begin with `key`. */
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
 * The end of a range as a name (see `nameOf`), not itself in the range; null: no end.
 * `rangeEnd` as in `KeyRange`.
 */
export function endNameOf(startName: string, rangeEnd: Uint8Array | undefined): string | null {
  if (rangeEnd === undefined || rangeEnd.length === 0) return startName + SUCCESSOR;
  return isEndless(rangeEnd) ? null : nameOf(rangeEnd);
}

interface NameRange {
  readonly start: string;
  /** null: no end. */
  readonly end: string | null;
}

/** A set of names given by ranges. Asking is a binary search, however many overlap. */
export class NameRanges {
  #ranges: NameRange[] = [];
  /** True: sorted and disjoint. */
  #tidy = true;

  add(start: string, end: string | null): void {
    this.#ranges.push({ start, end });
    this.#tidy = false;
  }

  addAll(others: NameRanges): void {
    for (const { start, end } of others.#ranges) this.add(start, end);
  }

  has(name: string): boolean {
    const before = this.#lastFrom(name);
    return before !== undefined && (before.end === null || name < before.end);
  }

  /** All names from `start` up to `end`. */
  hasAll(start: string, end: string | null): boolean {
    const before = this.#lastFrom(start);
    if (before === undefined || before.end === null) return before !== undefined;
    return start < before.end && end !== null && end <= before.end;
  }

  /** The last range that begins at or before `name`. */
  #lastFrom(name: string): NameRange | undefined {
    if (!this.#tidy) this.#tidyUp();
    return this.#ranges[countOf(this.#ranges, ({ start }) => start <= name) - 1];
  }

  #tidyUp(): void {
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
    this.#tidy = true;
  }
}
