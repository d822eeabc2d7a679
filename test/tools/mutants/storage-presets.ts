/** Presets that stress snapshots, disks and data directories. */
import { MS, faults, BUSY, QUICK_ELECTIONS, LATE_NETWORK, FAST_NETWORK } from "./preset-parts.ts";
import type { Preset } from "./preset-parts.ts";

/**
 * A preset in which the log is compacted quickly, so a node that was unreachable needs a snapshot.
 */
export const SNAPSHOTS: Preset = {
  ...BUSY,
  network: LATE_NETWORK,
  requestTimeoutUs: 5000 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  historyRevisionsMax: 40,
  snapshotChunkBytes: 64 * 1024,
  faults: faults(500, 700, "isolate leader", "partition", "slow link"),
};

/**
 * A preset in which snapshots have so many chunks that, during one snapshot transfer, leadership
 * changes or the leader takes a newer snapshot.
 */
export const CHUNKS: Preset = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: { ...LATE_NETWORK, jitterUs: 10 * MS },
  snapshotChunkBytes: 64,
  faults: faults(200, 200, "isolate leader", "transfer", "one-way cut"),
};

/**
 * A preset in which restoring a snapshot is so slow that the next snapshot arrives before the
 * restore finishes.
 */
export const SLOW_RESTORES: Preset = {
  ...SNAPSHOTS,
  network: FAST_NETWORK,
  snapshotReadUsMax: 2000 * MS,
  faults: faults(200, 150, "partial cut"),
};

/**
 * A preset in which a leader's snapshot arrives while the follower is still writing its own
 * snapshot to a slow disk.
 */
export const OVERTAKEN_SNAPSHOTS: Preset = {
  ...SNAPSHOTS,
  snapshotChunkBytes: 64,
  network: { ...FAST_NETWORK, dropRate: 0.2 },
  syncUsMin: 5 * MS,
  syncJitterUs: 20 * MS,
  faults: faults(300, 150, "slow disk"),
};

/**
 * A preset in which nodes crash and the leader receives responses late, so snapshots cover entries
 * that a follower has not yet acknowledged.
 */
export const BROKEN_SNAPSHOTS: Preset = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: FAST_NETWORK,
  faults: [...faults(100, 50, "crash"), ...faults(100, 100, "leader hears late")],
};

/**
 * A preset in which writing a snapshot takes as long as several commands, and nodes restart from
 * the snapshot soon afterwards.
 */
export const LONG_SNAPSHOTS: Preset = {
  ...BUSY,
  keyCount: 4,
  historyRevisionsMax: 40,
  snapshotEntries: 8,
  trailingEntries: 0,
  snapshotPieceBytes: 16,
  snapshotWriteUs: 20 * MS,
  faults: faults(400, 100, "crash", "crash leader"),
};

/** A preset with frequent crashes and power losses, and with slow fsyncs. */
export const DISKS: Preset = {
  ...BUSY,
  syncUsMin: 5 * MS,
  syncJitterUs: 5 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  segmentBytes: 4096,
  snapshotChunkBytes: 16 * 1024,
  faults: faults(150, 80, "crash", "crash all", "crash leader"),
};

/**
 * A preset in which one node or all nodes occasionally lose power. The outages are far enough apart
 * for disks to make progress.
 */
export const POWER_LOSS: Preset = {
  ...BUSY,
  syncUsMin: MS,
  syncJitterUs: MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  segmentBytes: 4096,
  faults: faults(700, 60, "crash", "crash all", "crash leader"),
};

/**
 * A preset in which members are added and removed, and nodes restart from snapshots that are taken
 * every few entries.
 */
export const CHANGING_SNAPSHOTS: Preset = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  faults: faults(300, 200, "add member", "remove member", "swap members", "crash", "crash leader"),
};

/** A preset in which a disk failure is followed by a power loss. */
export const FAILED_SYNCS: Preset = {
  ...POWER_LOSS,
  faults: [...faults(300, 60, "failing disk"), ...faults(500, 60, "crash all")],
};

/** A preset with small WAL segments, frequent snapshots and power losses. */
export const SEGMENTS: Preset = {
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

/** A preset in which nodes lose their data directories while other nodes lag behind. */
export const LOST_DIRECTORIES: Preset = {
  ...BUSY,
  faults: [
    ...faults(300, 100, "lost directory"),
    ...faults(300, 400, "isolate leader", "partition", "crash leader"),
  ],
};

/** A preset in which each newly added member has already bootstrapped a cluster of its own. */
export const SECOND_FOUNDERS: Preset = {
  ...BUSY,
  faults: faults(400, 1000, "second founder", "isolate leader", "crash leader"),
};
