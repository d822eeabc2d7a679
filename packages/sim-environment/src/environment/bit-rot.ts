/** Corrupts durable data (bit rot), which storage must detect at the next start. */
import { provenRanges, type ByteRange } from "@raftarium/storage";
import type { MemoryDisk } from "@raftarium/storage/testing";

/**
 * Returns true if a corruption fault's bit number is 6 or 7. These two values truncate the WAL
 * segment instead of flipping a bit.
 */
export const isTruncation = (bit: number): boolean => bit >= 6;

/**
 * Corrupts an idle disk. `position` (0 to 1) selects a place within the data that is known to be
 * durable. Returns false if there is no such data yet.
 */
export function corruptDurableData(disk: MemoryDisk, position: number, bit: number): boolean {
  const { path, ranges } = corruptibleRanges(disk);
  const total = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
  let rest = Math.floor(position * total);
  for (const { start, end } of ranges) {
    if (rest < end - start) {
      if (isTruncation(bit) && path.startsWith("log-")) truncate(disk, path, start + rest);
      else disk.flipBit(path, start + rest, bit);
      return true;
    }
    rest -= end - start;
  }
  return false;
}

/**
 * Truncates a WAL segment to zero length or in the middle of a frame. Frame boundaries are avoided,
 * because the result would look like a segment whose torn tail was removed by recovery.
 */
function truncate(disk: MemoryDisk, path: string, at: number): void {
  const content = disk.content(path);
  const isFirst = at < (provenRanges(content)[0]?.end ?? 0);
  disk.place(path, content.slice(0, isFirst ? 0 : at | 1));
}

/**
 * Returns the byte ranges in which storage must detect corruption. They are in the newest WAL
 * segment that has data known to be durable or, if there is none, in the newest snapshot. Older
 * files are excluded because recovery may not need them.
 */
function corruptibleRanges(disk: MemoryDisk): { path: string; ranges: readonly ByteRange[] } {
  const files = disk.files().toReversed();
  const segments = files.filter(({ path }) => path.startsWith("log-"));
  const [newest = 0, previous] = segments.map(({ path }) => Number(path.slice("log-".length)));
  // A segment before a gap is left over from a compaction, and recovery ignores it.
  for (const { path } of segments.slice(0, previous === newest - 1 ? 2 : 1)) {
    const ranges = provenRanges(disk.content(path));
    if (ranges.length > 0) return { path, ranges };
  }
  const snapshot = files.find(({ path }) => /^snapshot-\d+$/.test(path));
  if (snapshot === undefined) return { path: "", ranges: [] };
  return { path: snapshot.path, ranges: [{ start: 0, end: snapshot.size }] };
}
