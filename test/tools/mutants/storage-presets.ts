/** Presets that stress snapshots, disks and data directories. */
import { MS, faults, BUSY, QUICK_ELECTIONS, LATE_NETWORK, FAST_NETWORK } from "./preset-parts.ts";
import type { Preset } from "./preset-parts.ts";

/** The log is compacted quickly, so a node that was unreachable needs a snapshot. */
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
 * Snapshots have many chunks, so the leader changes or takes a newer snapshot during a transfer.
 */
export const CHUNKS: Preset = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: { ...LATE_NETWORK, jitterUs: 10 * MS },
  snapshotChunkBytes: 64,
  faults: faults(200, 200, "isolate leader", "transfer", "one-way cut"),
};

/** Restores are so slow that the next snapshot arrives before one finishes. */
export const SLOW_RESTORES: Preset = {
  ...SNAPSHOTS,
  network: FAST_NETWORK,
  snapshotReadUsMax: 2000 * MS,
  faults: faults(200, 150, "partial cut"),
};

/** A leader's snapshot arrives while the node is still writing its own snapshot to a slow disk. */
export const OVERTAKEN_SNAPSHOTS: Preset = {
  ...SNAPSHOTS,
  snapshotChunkBytes: 64,
  network: { ...FAST_NETWORK, dropRate: 0.2 },
  syncUsMin: 5 * MS,
  syncJitterUs: 20 * MS,
  faults: faults(300, 150, "slow disk"),
};

/**
 * Nodes crash and the leader receives responses late, so snapshots cover entries that a follower
 * has not yet acknowledged.
 */
export const BROKEN_SNAPSHOTS: Preset = {
  ...SNAPSHOTS,
  ...QUICK_ELECTIONS,
  network: FAST_NETWORK,
  faults: [...faults(100, 50, "crash"), ...faults(100, 100, "leader hears late")],
};

/** Writing a snapshot takes as long as several commands, and nodes soon restart from it. */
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

/** Nodes crash and lose power frequently, and fsyncs are slow. */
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
 * One or all nodes occasionally lose power, with enough time in between for disks to make progress.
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
 * Members are added and removed, and nodes restart from snapshots that are taken every few entries.
 */
export const CHANGING_SNAPSHOTS: Preset = {
  ...BUSY,
  requestTimeoutUs: 400 * MS,
  snapshotEntries: 8,
  trailingEntries: 0,
  faults: faults(300, 200, "add member", "remove member", "swap members", "crash", "crash leader"),
};

/** A disk failure is followed by a power loss. */
export const FAILED_SYNCS: Preset = {
  ...POWER_LOSS,
  faults: [...faults(300, 60, "failing disk"), ...faults(500, 60, "crash all")],
};

/** WAL segments are small, snapshots are frequent, and nodes lose power. */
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

/** Nodes lose their data directories while other nodes lag behind. */
export const LOST_DIRECTORIES: Preset = {
  ...BUSY,
  faults: [
    ...faults(300, 100, "lost directory"),
    ...faults(300, 400, "isolate leader", "partition", "crash leader"),
  ],
};

/** New members have already bootstrapped a cluster of their own. */
export const SECOND_FOUNDERS: Preset = {
  ...BUSY,
  faults: faults(400, 1000, "second founder", "isolate leader", "crash leader"),
};
