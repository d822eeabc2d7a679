/** Chooses the columns of the large logs, which never scroll. */
import type { ClusterNode } from "@raftarium/observer";

/** A column shows one index, or stands for a range of indexes that do not fit. */
export interface LogColumn {
  readonly from: number;
  readonly to: number;
}

function columnsWith(indexes: readonly number[], fromIndex: number): readonly LogColumn[] {
  return indexes
    .toSorted((a, b) => a - b)
    .flatMap((index, at, sorted) => {
      const from = (sorted[at - 1] ?? fromIndex - 1) + 1;
      return [...(from < index ? [{ from, to: index - 1 }] : []), { from: index, to: index }];
    });
}

/**
 * Covers the logs from `fromIndex` on with at most `countMax` columns. It prefers the newest index,
 * the marked ones, the end of each log, and then other recent indexes.
 */
export function logColumnsOf(
  nodes: readonly Pick<ClusterNode, "lastIndex">[],
  marked: readonly number[],
  fromIndex: number,
  countMax: number,
): readonly LogColumn[] {
  const ends = nodes.map(({ lastIndex }) => lastIndex);
  const newest = Math.max(fromIndex, ...ends, ...marked);
  const recent = Array.from({ length: countMax }, (_, age) => newest - age);
  const chosen: number[] = [];
  for (const index of new Set([newest, ...marked, ...ends, ...recent])) {
    if (index >= fromIndex && columnsWith([...chosen, index], fromIndex).length <= countMax)
      chosen.push(index);
  }
  return columnsWith(chosen, fromIndex);
}
