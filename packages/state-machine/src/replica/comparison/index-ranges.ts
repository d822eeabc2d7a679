/** Compares and joins ranges of log entries. */
import { assert } from "@raftarium/raft/assert";
import type { IndexRange } from "../base/entries.ts";

export function overlaps(left: IndexRange, right: IndexRange): boolean {
  return left.firstIndex <= right.lastIndex && right.firstIndex <= left.lastIndex;
}

export function isCovered(
  { firstIndex, lastIndex }: IndexRange,
  ranges: readonly IndexRange[],
): boolean {
  return ranges.some((range) => range.firstIndex <= firstIndex && lastIndex <= range.lastIndex);
}

/** Returns the smallest range that contains all the given ones. */
export function spanOf(ranges: readonly IndexRange[]): IndexRange {
  assert(ranges.length > 0, "a span needs at least one range");
  return {
    firstIndex: Math.min(...ranges.map(({ firstIndex }) => firstIndex)),
    lastIndex: Math.max(...ranges.map(({ lastIndex }) => lastIndex)),
  };
}
