/** Finds the items that an array already had among those that a command has assigned, as `sort` does. */
import type { ItemsWrite } from "../drafts/writes.ts";

/** A write of fewer items is small anyway. */
const ITEMS_MIN = 16;

/**
 * Returns an equivalent write, which omits the unchanged positions and logs each run of moved items as a
 * move. Its cost follows the number of assigned and removed items, and not the array's length.
 */
export function extractMoves(write: ItemsWrite): ItemsWrite {
  if (write.written.length < 2 * ITEMS_MIN) return write;
  const { base, baseEnd } = write;
  const { positions, values } = sortByPosition(write.written);
  const measureRun = (first: number, source: number): number => {
    let count = 0;
    while (
      source + count < base.length &&
      positions[first + count] === positions[first]! + count &&
      Object.is(values[first + count], base[source + count])
    )
      count += 1;
    return count;
  };
  const moves = [...write.moves];
  const written: unknown[] = [];
  let sources: Map<unknown, number> | undefined;
  for (let at = 0; at < positions.length;) {
    const position = positions[at]!;
    let [source, count] = [position, measureRun(at, position)];
    // Fast path: a sort that has moved nothing needs no index.
    if (at + count < positions.length) {
      const found = (sources ??= indexDisplaced(write, positions)).get(values[at]) ?? base.length;
      const foundCount = measureRun(at, found);
      // The longer run wins, because equal items can match at the wrong place.
      if (foundCount > count) [source, count] = [found, foundCount];
    }
    const isKept = count > 0 && source === position && position + count <= baseEnd;
    if (!isKept && count > 1) moves.push(position, source, count);
    else if (!isKept) written.push(position, values[at]);
    at += Math.max(1, count);
  }
  return { ...write, moves, written };
}

function sortByPosition(written: readonly unknown[]): { positions: number[]; values: unknown[] } {
  const positionAt = (offset: number): number => written[offset] as number;
  const offsets = Array.from({ length: written.length / 2 }, (_, at) => 2 * at);
  offsets.sort((left, right) => positionAt(left) - positionAt(right));
  return { positions: offsets.map(positionAt), values: offsets.map((at) => written[at + 1]) };
}

/** Returns the first position of each item that the write overwrites or removes. */
function indexDisplaced(
  { base, start, baseEnd }: ItemsWrite,
  positions: readonly number[],
): Map<unknown, number> {
  const sources = new Map<unknown, number>();
  for (let at = base.length - 1; at >= baseEnd; at -= 1) sources.set(base[at], at);
  for (const at of positions.toReversed()) if (at < baseEnd) sources.set(base[at], at);
  for (let at = start - 1; at >= 0; at -= 1) sources.set(base[at], at);
  return sources;
}
