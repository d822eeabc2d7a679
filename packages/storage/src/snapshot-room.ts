import type { SnapshotChunk } from "@raftarium/node";

import type { SnapshotStore } from "./snapshot-store.ts";
import type { Space } from "./space.ts";

/** Free space is checked again after this many calls of `tick` in which something was written. */
const TICKS_PER_LOOK = 50;
/** This many ticks after a leader's snapshot got its name, the log that it replaces is removed. */
const TICKS_TO_SETTLE = 20;
/**
 * A snapshot is worth taking if the log since the last one has at least this share of its length.
 */
const WORTH = 8;

/**
 * Keeps enough space free for the next snapshot. A log that took all the space could never be
 * compacted again, whatever is deleted: so the disk counts as full before that.
 *
 * The next snapshot is expected to be as large as the state machine says, and no larger than the
 * current one and all that was written since.
 */
export class SnapshotRoom {
  readonly #space: Space;
  readonly #snapshots: SnapshotStore;
  /** Bytes that count as free: of unfinished snapshots, and of files that are being removed. */
  readonly #passingBytes: () => number;
  /** Free space is checked again when this many bytes were written. */
  readonly #bytesPerLook: number;
  /** Bytes of entries in the log since the current snapshot. */
  #sinceBytes: number;
  /** The part of these bytes that was written before the snapshot in progress began. */
  #coveredBytes = 0;
  /** The first tick checks: the disk may be full already. */
  #unseenBytes = 1;
  #ticks = TICKS_PER_LOOK;
  /**
   * For a moment the disk holds a leader's snapshot and the log that it replaces: no time to judge
   * its free space.
   */
  #settlingTicks = 0;
  #saidBytes = Number.MAX_SAFE_INTEGER;
  /**
   * There is room for one more snapshot, but soon not for two: the next one is worth taking now.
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
    // Asks for more than is needed: otherwise the disk would be full again after a few writes.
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

  /** The last chunk of a leader's snapshot is being written. */
  receiving(): void {
    this.#settlingTicks = Number.MAX_SAFE_INTEGER;
  }

  /** `installed`: the snapshot is the current one now; otherwise nothing is left of it. */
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

  /** Calls back with the free space that is left beyond the next snapshot. */
  #look(done: (spareBytes: number) => void): void {
    const { disk } = this.#space;
    if (disk.freeBytes === undefined) {
      done(Number.MAX_SAFE_INTEGER);
      return;
    }
    const passingBytes = this.#passingBytes();
    disk.freeBytes((error, freeBytes) => {
      if (this.#space.failed) return;
      // If free space can't be measured, the disk counts as writable: a full one shows in other
      // ways, too.
      // Some may have been removed meanwhile: rather too much now than a false alarm.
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
