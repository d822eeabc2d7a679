/** Damage to durable data, which must be noticed at the next start. */
import { provenRanges } from "@raftarium/storage";
import type { ByteRange } from "@raftarium/storage";
import type { MemoryDisk } from "@raftarium/storage/testing";

/**
 * Of the eight possible bits, the last two stand for worse damage: the log's newest file loses its
 * end.
 */
export const isEndLost = (bit: number): boolean => bit >= 6;

/**
 * Damages a disk that no process uses, `place` (0 to 1) of the way through what is proven durable.
 * False: there is nothing yet.
 */
export function decay(disk: MemoryDisk, place: number, bit: number): boolean {
  const { path, ranges } = rotPlaces(disk);
  const total = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
  let rest = Math.floor(place * total);
  for (const { start, end } of ranges) {
    if (rest < end - start) {
      if (isEndLost(bit) && path.startsWith("log-")) cut(disk, path, start + rest);
      else disk.flipBit(path, start + rest, bit);
      return true;
    }
    rest -= end - start;
  }
  return false;
}

/**
 * Either the whole file is lost, or the cut is within a frame: a cut where a frame ends would look
 * like a torn tail that was removed.
 */
function cut(disk: MemoryDisk, path: string, at: number): void {
  const content = disk.content(path);
  const isFirst = at < (provenRanges(content)[0]?.end ?? 0);
  disk.place(path, content.slice(0, isFirst ? 0 : at | 1));
}

/**
 * Where damage must be noticed: in the newest segment of which something is proven durable or, if
 * there is none, in the newest snapshot. Older files may be no longer needed.
 */
function rotPlaces(disk: MemoryDisk): { path: string; ranges: readonly ByteRange[] } {
  const files = disk.files().toReversed();
  const segments = files.filter(({ path }) => path.startsWith("log-"));
  for (const { path } of segments.slice(0, 2)) {
    const ranges = provenRanges(disk.content(path));
    if (ranges.length > 0) return { path, ranges };
  }
  const snapshot = files.find(({ path }) => /^snapshot-\d+$/.test(path));
  if (snapshot === undefined) return { path: "", ranges: [] };
  return { path: snapshot.path, ranges: [{ start: 0, end: snapshot.size }] };
}
