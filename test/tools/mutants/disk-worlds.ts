/** Worlds of snapshots, disks and data directories. */
import { MS, faults, BUSY, QUICK_ELECTIONS, LATE, QUICK } from "./world-parts.ts";
import type { World } from "./world-parts.ts";

/** The log is gone soon, so whoever was away needs a snapshot. */
export const SNAPSHOTS: World = {
  ...BUSY,
  network: LATE,
  requestTimeoutUs: 5000 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  historyRevisionsMax: 40,
  snapshotChunkBytes: 64 * 1024,
  faults: faults(500, 700, "isolate leader", "partition", "slow link"),
};

/** The same, in many chunks, so that a leader goes, or has a newer one, while they are sent. */
export const CHUNKS: World = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: { ...LATE, jitterUs: 10 * MS },
  snapshotChunkBytes: 64,
  faults: faults(200, 200, "isolate leader", "transfer", "one-way cut"),
};

/** A machine restores for so long that the next snapshot comes meanwhile. */
export const SLOW_RESTORES: World = {
  ...SNAPSHOTS,
  network: QUICK,
  snapshotReadUsMax: 2000 * MS,
  faults: faults(200, 150, "partial cut"),
};

/** A node's own snapshot is on its way to a slow disk when a leader's comes. */
export const OVERTAKEN_SNAPSHOTS: World = {
  ...SNAPSHOTS,
  snapshotChunkBytes: 64,
  network: { ...QUICK, dropRate: 0.2 },
  syncUsMin: 5 * MS,
  syncJitterUs: 20 * MS,
  faults: faults(300, 150, "slow disk"),
};

/** The same, and by then a snapshot has what the other side is not known to have. */
export const BROKEN_SNAPSHOTS: World = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: QUICK,
  faults: [...faults(100, 50, "crash"), ...faults(100, 100, "leader hears late")],
};

/** A snapshot takes as long as several commands, and soon somebody starts from it. */
export const LONG_SNAPSHOTS: World = {
  ...BUSY,
  keyCount: 4,
  historyRevisionsMax: 40,
  snapshotEntries: 8,
  trailingEntries: 0,
  snapshotPieceBytes: 16,
  snapshotWriteUs: 20 * MS,
  faults: faults(400, 100, "crash", "crash leader"),
};

/** Processes and their power come and go, and disks are slow. */
export const DISKS: World = {
  ...BUSY,
  syncUsMin: 5 * MS,
  syncJitterUs: 5 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  segmentBytes: 4096,
  snapshotChunkBytes: 16 * 1024,
  faults: faults(150, 80, "crash", "crash all", "crash leader"),
};

/** Now and then the power fails, of one or of all; between that, disks have time to work. */
export const POWER: World = {
  ...BUSY,
  syncUsMin: MS,
  syncJitterUs: MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  segmentBytes: 4096,
  faults: faults(700, 60, "crash", "crash all", "crash leader"),
};

/** Members come and go, and nodes restart from snapshots taken every few entries. */
export const CHANGING_SNAPSHOTS: World = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  faults: faults(300, 200, "add member", "remove member", "swap members", "crash", "crash leader"),
};

/** Disks fail, and then the power does. */
export const FAILED_SYNCS: World = {
  ...POWER,
  faults: [...faults(300, 60, "failing disk"), ...faults(500, 60, "crash all")],
};

/** Segments are small, snapshots frequent, and the power fails. */
export const SEGMENTS: World = {
  ...BUSY,
  syncUsMin: MS,
  syncJitterUs: 5 * MS,
  valueBytesMax: 80,
  historyRevisionsMax: 4,
  snapshotEntries: 8,
  trailingEntries: 0,
  segmentBytes: 4096,
  faults: [...faults(100, 40, "segment interrupted"), ...faults(600, 40, "crash all")],
};

/** Data directories are lost while others are behind. */
export const LOST_DIRECTORIES: World = {
  ...BUSY,
  faults: [
    ...faults(300, 100, "lost directory"),
    ...faults(300, 400, "isolate leader", "partition", "crash leader"),
  ],
};

/** New members come with a cluster of their own behind them. */
export const SECOND_FOUNDERS: World = {
  ...BUSY,
  faults: faults(400, 1000, "second founder", "isolate leader", "crash leader"),
};
