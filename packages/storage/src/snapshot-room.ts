/** Monitors free disk space so that the next snapshot always fits. */
import type { SnapshotChunk } from "@raftarium/node";

import type { SnapshotStore } from "./snapshot-store.ts";
import type { Space } from "./space.ts";

/** After a write, free space is checked again within this many ticks. */
const TICKS_PER_LOOK = 50;
/**
 * The number of ticks allowed, after a received snapshot is installed, for deleting the log that it
 * replaces.
 */
const TICKS_TO_SETTLE = 20;
/**
 * An early snapshot is worthwhile only if the log written since the last one is at least 1/8 of its
 * size.
 */
const WORTH = 8;

/**
 * Keeps enough disk space free for the next snapshot. A log that filled the disk could never be
 * compacted again, so the disk is reported as full before that happens.
 *
 * The next snapshot's size is estimated as the size that the state machine reports, capped at the
 * size of the current snapshot plus the entries written since.
 */
export class SnapshotRoom {
  readonly #space: Space;
  readonly #snapshots: SnapshotStore;
  /**
   * Returns the bytes that count as free because they belong to unfinished snapshots or to files
   * being deleted.
   */
  readonly #passingBytes: () => number;
  /** Free space is checked again after this many bytes have been written. */
  readonly #bytesPerLook: number;
  /** The size of the log entries written since the current snapshot. */
  #sinceBytes: number;
  /** The part of `#bytesSinceSnapshot` that was written before the snapshot in progress started. */
  #coveredBytes = 0;
  /**
   * Bytes written since the last check. Starts at 1 so that the first tick detects a disk that is
   * already full.
   */
  #unseenBytes = 1;
  #ticks = TICKS_PER_LOOK;
  /**
   * Free space is not checked while this is positive, because the disk briefly holds both a
   * received snapshot and the log that it replaces.
   */
  #settlingTicks = 0;
  #saidBytes = Number.MAX_SAFE_INTEGER;
  /**
   * True if free space is less than twice the next snapshot's size and a snapshot is worth taking
   * now.
   */
  short = false;

  constructor(
    space: Space,
    snapshots: SnapshotStore,
    passingBytes: () => number,
    segmentBytes: number,
    sinceBytes: number,
  ) {
    this.#space = space;
    this.#snapshots = snapshots;
    this.#passingBytes = passingBytes;
    this.#bytesPerLook = Math.floor(segmentBytes / 8);
    this.#sinceBytes = sinceBytes;
    // Require one extra segment of free space, or the disk would be full again after a few writes.
    space.want((done) => {
      if (this.#settlingTicks > 0) done(false);
      else this.#look((spareBytes) => done(spareBytes >= segmentBytes));
    });
  }

  /** The expected size of the next snapshot. */
  get nextBytes(): number {
    return Math.min(this.#saidBytes, this.#snapshots.currentBytes + this.#sinceBytes);
  }

  wrote(bytes: number): void {
    this.#sinceBytes += bytes;
    this.#unseenBytes += bytes;
    if (this.#unseenBytes >= this.#bytesPerLook) this.#lookAgain();
  }

  tick(saidBytes?: number, count = 1): void {
    this.#saidBytes = saidBytes ?? this.#saidBytes;
    this.#settlingTicks = Math.max(0, this.#settlingTicks - count);
    if (this.#unseenBytes === 0) return;
    this.#ticks += count;
    if (this.#ticks >= TICKS_PER_LOOK) this.#lookAgain();
  }

  begun(): void {
    this.#coveredBytes = this.#sinceBytes;
  }

  /** Suspends checks when the last chunk of a received snapshot is about to be written. */
  receiving(): void {
    this.#settlingTicks = Number.MAX_SAFE_INTEGER;
  }

  /**
   * Records the end of a snapshot. `installed` is true if it completed, and false if it was
   * discarded for lack of space.
   */
  finished(origin: SnapshotChunk["origin"], installed: boolean): void {
    if (origin === "received") this.#settlingTicks = installed ? TICKS_TO_SETTLE : 0;
    if (!installed) return;
    this.#sinceBytes -= this.#coveredBytes;
    this.#coveredBytes = 0;
    this.short = false;
  }

  #lookAgain(): void {
    if (this.#settlingTicks > 0) return;
    this.#unseenBytes = 0;
    this.#ticks = 0;
    this.#look((spareBytes) => {
      if (spareBytes < 0) this.#space.markFull();
    });
  }

  /**
   * Measures the free space and passes `done` the amount that would remain after the next snapshot.
   */
  #look(done: (spareBytes: number) => void): void {
    const { disk } = this.#space;
    if (disk.freeBytes === undefined) {
      done(Number.MAX_SAFE_INTEGER);
      return;
    }
    const passingBytes = this.#passingBytes();
    disk.freeBytes((error, freeBytes) => {
      if (this.#space.failed) return;
      // If free space cannot be measured, assume that there is enough: ENOSPC still reveals a full
      // disk. Files may have been deleted during the measurement, so use the larger reclaimable
      // size to avoid a false alarm.
      const roomBytes =
        error === null
          ? freeBytes + Math.max(passingBytes, this.#passingBytes())
          : Number.MAX_SAFE_INTEGER;
      const { nextBytes } = this;
      this.short = roomBytes < 2 * nextBytes && WORTH * this.#sinceBytes >= nextBytes;
      done(roomBytes - nextBytes);
    });
  }
}
