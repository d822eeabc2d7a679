/** Prepared data directories for tests. */
import { segmentName } from "../file-names.ts";
import { frameSize, getFrameHeader } from "../wal/frame.ts";
import { StorageFixture, entry, hardStateOf } from "./rig.ts";

export const FIRST_SEGMENT = segmentName(1);

/**
 * Returns a data directory whose WAL has five synced frames (the segment record, a vote and three
 * entries), followed by a marker frame.
 */
export function withThreeEntries(): StorageFixture {
  const rig = new StorageFixture();
  const storage = rig.open();
  rig.persist(storage, { hardState: hardStateOf(5, 2) });
  for (let index = 1; index <= 3; index += 1) rig.persist(storage, { entries: [entry(index, 5)] });
  return rig;
}

/** Returns a directory with 60 entries in many segments, compacted up to a snapshot at index 20. */
export function withCompactedLog(): StorageFixture {
  const rig = new StorageFixture();
  const storage = rig.open();
  for (let index = 1; index <= 60; index += 1) {
    rig.persist(storage, { hardState: hardStateOf(2, 1), entries: [entry(index, 2, 300)] });
  }
  rig.snapshot(storage, 20, 2, {});
  storage.compact(20);
  rig.run();
  return rig;
}

export function segmentNames(rig: StorageFixture): string[] {
  return rig.disk
    .files()
    .map((file) => file.path)
    .filter((path) => path.startsWith("log-"));
}

/**
 * Returns the offset of each frame in a WAL segment. The last one may be the marker frame, which
 * records that the earlier frames are durable.
 */
export function frameOffsets(bytes: Uint8Array): number[] {
  const offsets: number[] = [];
  for (let at = 0; ;) {
    const header = getFrameHeader(bytes, at);
    if (header === null) return offsets;
    offsets.push(at);
    at += frameSize(header.bodyLength);
  }
}
