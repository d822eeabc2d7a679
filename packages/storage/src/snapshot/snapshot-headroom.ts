/** Monitors free disk space so that the next snapshot fits. */
import { knob } from "@raftarium/knobs";
import type { LogIndex, SnapshotChunk } from "@raftarium/node";

import type { SnapshotStore } from "./snapshot-store.ts";
import type { StorageIo } from "../storage-io.ts";
import type { WalWriter } from "../wal/wal-writer.ts";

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
 * Checks of the free space are suspended while a received snapshot is installed and while storage
 * settles afterward, because the disk then holds both that snapshot and the log that it replaces.
 */
type CheckState =
  | { readonly kind: "active" | "installing" }
  | { readonly kind: "settling"; readonly ticksLeft: number };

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
  readonly #wal: WalWriter;
  /**
   * Returns the bytes that count as free because they belong to unfinished snapshots, to the previous
   * snapshot or to files being deleted.
   */
  readonly #reclaimableBytes: () => number;
  /** Free space is checked again after this many bytes have been written. */
  readonly #bytesPerCheck: number;
  readonly #segmentBytes: number;
  /**
   * The free and the reclaimable space at the last measurement, or null if it is unknown. Unknown
   * space counts as enough, because ENOSPC still reveals a full disk.
   */
  #availableBytes: number | null = null;
  /**
   * Is like `#availableBytes`, but never too high. A measurement can count a file twice while it is
   * being replaced or deleted, and misses part of a segment that is being created.
   */
  #certainBytes: number | null = null;
  /** The bytes written to the log since the disk became full, or since a later snapshot. */
  #bytesWhileFull = 0;
  /** The last snapshot of each origin that ran out of space, and the size that it had reached. */
  readonly #failures = new Map<SnapshotChunk["origin"], { index: LogIndex; bytes: number }>();
  /** The size of the log entries written since the current snapshot. */
  #bytesSinceSnapshot: number;
  /**
   * The part of `#bytesSinceSnapshot` that was written before the current unfinished snapshot was
   * started.
   */
  #coveredBytes = 0;
  /** The bytes written since free space was last checked. */
  #uncheckedBytes = 0;
  /** False until the first check, which detects a disk that was already full at the start. */
  #hasChecked = false;
  #ticks = TICKS_PER_CHECK.value;
  #checks: CheckState = { kind: "active" };
  /** The state machine's estimate of its snapshot's size, or null if it has reported none. */
  #reportedBytes: number | null = null;
  /**
   * True if free space beyond the next snapshot is less than that snapshot or two segments, and a
   * snapshot is worth taking now.
   */
  isLow = false;

  constructor(
    io: StorageIo,
    snapshots: SnapshotStore,
    wal: WalWriter,
    reclaimableBytes: () => number,
    segmentBytes: number,
    bytesSinceSnapshot: number,
  ) {
    this.#io = io;
    this.#snapshots = snapshots;
    this.#wal = wal;
    this.#reclaimableBytes = reclaimableBytes;
    this.#segmentBytes = segmentBytes;
    this.#bytesPerCheck = Math.floor(segmentBytes / 8);
    this.#bytesSinceSnapshot = bytesSinceSnapshot;
    // Require one extra segment of free space before writes resume. Otherwise the disk would be
    // full again after a few writes.
    io.requireForWritable((done) => {
      if (this.#checks.kind !== "active") done(false);
      else this.#measure(() => done(this.#leaves(segmentBytes)));
    });
  }

  /** The expected size of the next snapshot. */
  get nextBytes(): number {
    const bytesMax = this.#snapshots.currentBytes + this.#bytesSinceSnapshot;
    return this.#reportedBytes === null ? bytesMax : Math.min(this.#reportedBytes, bytesMax);
  }

  /** Implements `StorageSpace.roomBytes`, or is null if the free space is unknown. */
  get roomBytes(): number | null {
    // A full follower takes a few more entries, so that it serves reads and learns of deletes.
    if (!this.#io.writable)
      return Math.max(0, Math.floor(this.#segmentBytes / 4) - this.#bytesWhileFull);
    if (this.#certainBytes === null) return null;
    // The log grows by whole segments, and an entry may enlarge the snapshot as much as the log.
    const spareBytes = this.#certainBytes - this.nextBytes - this.#segmentBytes;
    return Math.max(0, Math.floor((spareBytes - this.#uncheckedBytes) / 2));
  }

  /** True if the expected size fits, or if space has returned, because that size may be too high. */
  get snapshotMayFit(): boolean {
    if (this.#leaves(0)) return true;
    const failure = this.#failures.get("local");
    return failure !== undefined && this.#hasAvailable(failure.bytes + this.#segmentBytes);
  }

  /** Returns true if the next snapshot and two segments would fit with `bytes` less of free space. */
  canSpare(bytes: number): boolean {
    return this.#leaves(bytes + 2 * this.#segmentBytes);
  }

  /** Returns true if the chunk begins a received snapshot that is known to exceed the free space. */
  cannotFit({ origin, snapshot, offset, done }: SnapshotChunk): boolean {
    if (origin !== "received" || offset > 0 || done) return false;
    const failure = this.#failures.get(origin);
    if (failure?.index !== snapshot.index) return false;
    return !this.#hasAvailable(failure.bytes - this.#io.reserveBytes);
  }

  /** Passes `done` the space that the next snapshot and one more segment lack, or null if unknown. */
  measureShortfall(done: (bytes: number | null) => void): void {
    this.#measure(() => {
      const neededBytes = this.nextBytes + this.#segmentBytes;
      done(this.#availableBytes === null ? null : neededBytes - this.#availableBytes);
    });
  }

  onWrite(bytes: number): void {
    if (!this.#io.writable) this.#bytesWhileFull += bytes;
    this.#bytesSinceSnapshot += bytes;
    this.#uncheckedBytes += bytes;
    if (this.#uncheckedBytes >= this.#bytesPerCheck) this.check();
  }

  tick(reportedBytes?: number, count = 1): void {
    this.#reportedBytes = reportedBytes ?? this.#reportedBytes;
    if (this.#checks.kind === "settling") {
      const ticksLeft = this.#checks.ticksLeft - count;
      this.#checks = ticksLeft > 0 ? { kind: "settling", ticksLeft } : { kind: "active" };
    }
    if (this.#io.writable) this.#bytesWhileFull = 0;
    // A node that waits for space may write nothing, but must notice when the space returns.
    const isWaiting = !this.#io.writable || this.#failures.size > 0 || this.roomBytes === 0;
    if (this.#hasChecked && this.#uncheckedBytes === 0 && !isWaiting) return;
    this.#ticks += count;
    if (this.#ticks >= TICKS_PER_CHECK.value) this.check();
  }

  onSnapshotStarted(): void {
    this.#coveredBytes = this.#bytesSinceSnapshot;
  }

  /** Called when the last chunk of a received snapshot is about to be written. */
  onLastChunkReceived(): void {
    this.#checks = { kind: "installing" };
  }

  /** Records that a snapshot was discarded, because the disk had no space for its first `bytes`. */
  onSnapshotFailed({ origin, snapshot }: SnapshotChunk, bytes: number): void {
    if (origin === "received") this.#checks = { kind: "active" };
    this.#failures.set(origin, { index: snapshot.index, bytes });
  }

  onSnapshotInstalled(origin: SnapshotChunk["origin"]): void {
    if (origin === "received")
      this.#checks = { kind: "settling", ticksLeft: TICKS_TO_SETTLE.value };
    this.#failures.clear();
    // The next check is due at once, because the leader may be waiting for room.
    this.#ticks = TICKS_PER_CHECK.value;
    this.#bytesWhileFull = 0;
    this.#bytesSinceSnapshot -= this.#coveredBytes;
    this.#coveredBytes = 0;
    this.isLow = false;
  }

  /** Marks the disk as full if the next snapshot would leave less than `spareBytesMin`. */
  check(spareBytesMin = 0): void {
    if (this.#checks.kind !== "active") return;
    this.#hasChecked = true;
    this.#uncheckedBytes = 0;
    this.#ticks = 0;
    this.#measure(() => {
      if (!this.#leaves(spareBytesMin)) this.#io.markFull();
    });
  }

  get #areFilesChanging(): boolean {
    return this.#io.creating || this.#reclaimableBytes() > this.#snapshots.previousBytes;
  }

  #hasAvailable(bytes: number): boolean {
    return this.#availableBytes === null || this.#availableBytes >= bytes;
  }

  /** Returns true if at least `spareBytes` would remain after the next snapshot. */
  #leaves(spareBytes: number): boolean {
    return this.#hasAvailable(this.nextBytes + spareBytes);
  }

  /** Measures the free space, if the disk can report it, and then calls `done`. */
  #measure(done: () => void): void {
    const { disk } = this.#io;
    if (disk.freeBytes === undefined) return done();
    const earlierBytes = this.#reclaimableBytes();
    const wasChanging = this.#areFilesChanging;
    disk.freeBytes((error, freeBytes) => {
      if (this.#io.failed) return;
      // Files may have been deleted during the measurement, so use the larger reclaimable size to
      // avoid a false alarm.
      const reclaimableBytes = Math.max(earlierBytes, this.#reclaimableBytes());
      const availableBytes = error === null ? freeBytes + reclaimableBytes : null;
      this.#record(availableBytes, wasChanging || this.#areFilesChanging);
      done();
    });
  }

  #record(availableBytes: number | null, wereFilesChanging: boolean): void {
    this.#availableBytes = availableBytes;
    if (!wereFilesChanging) this.#certainBytes = availableBytes;
    else if (availableBytes !== null) {
      const bytes = availableBytes - this.#segmentBytes;
      this.#certainBytes = Math.min(this.#certainBytes ?? bytes, bytes);
    }
    const isTight = !this.#leaves(this.nextBytes) || !this.canSpare(0);
    this.isLow = isTight && this.#isSnapshotWorthwhile;
  }

  get #isSnapshotWorthwhile(): boolean {
    const { nextBytes } = this;
    if (SNAPSHOT_TO_LOG_RATIO_MAX * this.#bytesSinceSnapshot >= nextBytes) return true;
    // If the next segment would take the snapshot's space, freeing even one segment is worthwhile.
    if (this.#certainBytes === null || !this.#wal.hasCompleteSegment) return false;
    return this.#certainBytes < nextBytes + this.#segmentBytes;
  }
}
