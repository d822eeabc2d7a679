/** Monitors free disk space so that the next snapshot fits. */
import { knob } from "@raftarium/bytes";
import type { SnapshotChunk } from "@raftarium/node";

import type { SnapshotStore } from "./snapshot-store.ts";
import type { StorageIo } from "../storage-io.ts";

/** After a write, free space is checked again within this many ticks. */
const TICKS_PER_CHECK = knob("headroom.ticksPerCheck", 50, [2, 10]);
/**
 * The number of ticks that storage is given to delete the old log after it installs a received
 * snapshot.
 */
const TICKS_TO_SETTLE = knob("headroom.ticksToSettle", 20, [2, 5]);
/**
 * An early snapshot is worthwhile only if the log written since the last snapshot is at least 1/8
 * of the next snapshot's size.
 */
const SNAPSHOT_TO_LOG_RATIO_MAX = 8;

/**
 * Keeps enough disk space free for the next snapshot. A log that filled the disk could never be
 * compacted again, so the disk is reported as full before that happens. The WAL grows by whole
 * segments, so by then the snapshot can lack a little more than one segment, which deletes must free.
 *
 * The next snapshot's size is estimated as the smaller of two values: the size that the state
 * machine reports, and the size of the current snapshot plus the entries written since.
 */
export class SnapshotHeadroom {
  readonly #io: StorageIo;
  readonly #snapshots: SnapshotStore;
  /**
   * Returns the bytes that count as free because they belong to unfinished snapshots or to files
   * being deleted.
   */
  readonly #reclaimableBytes: () => number;
  /** Free space is checked again after this many bytes have been written. */
  readonly #bytesPerCheck: number;
  /** The size of the log entries written since the current snapshot. */
  #bytesSinceSnapshot: number;
  /**
   * The part of `#bytesSinceSnapshot` that was written before the current unfinished snapshot was
   * started.
   */
  #coveredBytes = 0;
  /**
   * Bytes written since free space was last checked. Starts at 1 so that the first tick detects a
   * disk that is already full.
   */
  #uncheckedBytes = 1;
  #ticks = TICKS_PER_CHECK.value;
  /**
   * Ticks remaining until free space checks resume. They are suspended because the disk briefly
   * holds both a received snapshot and the log that it replaces.
   */
  #settlingTicks = 0;
  #reportedBytes = Number.MAX_SAFE_INTEGER;
  /**
   * True if free space is less than twice the next snapshot's size and a snapshot is worth taking
   * now.
   */
  isLow = false;

  constructor(
    io: StorageIo,
    snapshots: SnapshotStore,
    reclaimableBytes: () => number,
    segmentBytes: number,
    bytesSinceSnapshot: number,
  ) {
    this.#io = io;
    this.#snapshots = snapshots;
    this.#reclaimableBytes = reclaimableBytes;
    this.#bytesPerCheck = Math.floor(segmentBytes / 8);
    this.#bytesSinceSnapshot = bytesSinceSnapshot;
    // Require one extra segment of free space before writes resume. Otherwise the disk would be
    // full again after a few writes.
    io.requireForWritable((done) => {
      if (this.#settlingTicks > 0) done(false);
      else this.#measure((spareBytes) => done(spareBytes >= segmentBytes));
    });
  }

  /** The expected size of the next snapshot. */
  get nextBytes(): number {
    return Math.min(this.#reportedBytes, this.#snapshots.currentBytes + this.#bytesSinceSnapshot);
  }

  onWrite(bytes: number): void {
    this.#bytesSinceSnapshot += bytes;
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes >= this.#bytesPerCheck) this.check();
  }

  tick(reportedBytes?: number, count = 1): void {
    this.#reportedBytes = reportedBytes ?? this.#reportedBytes;
    this.#settlingTicks = Math.max(0, this.#settlingTicks - count);
    if (this.#uncheckedBytes === 0) return;
    this.#ticks += count;
    if (this.#ticks >= TICKS_PER_CHECK.value) this.check();
  }

  onSnapshotStarted(): void {
    this.#coveredBytes = this.#bytesSinceSnapshot;
  }

  /**
   * Suspends free space checks. Called when the last chunk of a received snapshot is about to be
   * written.
   */
  onLastChunkReceived(): void {
    this.#settlingTicks = Number.MAX_SAFE_INTEGER;
  }

  /**
   * Records the end of a snapshot. `installed` is true if it completed, and false if it was
   * discarded for lack of space.
   */
  onSnapshotFinished(origin: SnapshotChunk["origin"], installed: boolean): void {
    if (origin === "received") this.#settlingTicks = installed ? TICKS_TO_SETTLE.value : 0;
    if (!installed) return;
    this.#bytesSinceSnapshot -= this.#coveredBytes;
    this.#coveredBytes = 0;
    this.isLow = false;
  }

  /** Marks the disk as full if the next snapshot would leave less than `spareBytesMin`. */
  check(spareBytesMin = 0): void {
    if (this.#settlingTicks > 0) return;
    this.#uncheckedBytes = 0;
    this.#ticks = 0;
    this.#measure((spareBytes) => {
      if (spareBytes < spareBytesMin) this.#io.markFull();
    });
  }

  /**
   * Measures the free space and passes `done` the amount that would remain after the next snapshot.
   */
  #measure(done: (spareBytes: number) => void): void {
    const { disk } = this.#io;
    if (disk.freeBytes === undefined) {
      done(Number.MAX_SAFE_INTEGER);
      return;
    }
    const reclaimableBytes = this.#reclaimableBytes();
    disk.freeBytes((error, freeBytes) => {
      if (this.#io.failed) return;
      // If free space cannot be measured, assume that there is enough: ENOSPC still reveals a full
      // disk. Files may have been deleted during the measurement, so use the larger reclaimable
      // size to avoid a false alarm.
      const availableBytes =
        error === null
          ? freeBytes + Math.max(reclaimableBytes, this.#reclaimableBytes())
          : Number.MAX_SAFE_INTEGER;
      const { nextBytes } = this;
      this.isLow =
        availableBytes < 2 * nextBytes &&
        SNAPSHOT_TO_LOG_RATIO_MAX * this.#bytesSinceSnapshot >= nextBytes;
      done(availableBytes - nextBytes);
    });
  }
}
