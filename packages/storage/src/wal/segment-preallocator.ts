/** Preallocates the next WAL segment so that rotation does not wait for file creation. */
import type { LogIndex } from "@raftarium/node";

import type { DiskCallback, DiskFile } from "../disk.ts";
import { segmentName } from "../file-names.ts";
import type { StorageIo } from "../storage-io.ts";
import { run, wait, type Coroutine } from "../coroutine.ts";

/** Describes a WAL segment file. */
export interface SegmentInfo {
  readonly sequence: number;
  readonly path: string;
  /** The size of the file. */
  bytes: number;
  /**
   * The index of the last entry written to the segment, or 0 if it has none. Any entry with a
   * higher index that was written before that one has been overwritten.
   */
  lastIndex: LogIndex;
}

export interface OpenSegment {
  readonly info: SegmentInfo;
  readonly file: DiskFile;
}

export class SegmentPreallocator {
  readonly #io: StorageIo;
  readonly #segmentBytes: number;
  /** Returns the sequence number of the newest started segment. */
  readonly #lastSequence: () => number;
  /** The preallocated segment, which is empty and has a durable directory entry. */
  #prepared: OpenSegment | null = null;
  #preparing = false;
  /**
   * True from `take` until the taken segment's first frame is durable. No segment is created in that
   * time, because recovery takes two unstarted segments as proof that the first one was corrupted.
   */
  #isStarting = false;
  #onPrepared: (() => void) | null = null;

  constructor(io: StorageIo, segmentBytes: number, lastSequence: () => number) {
    this.#io = io;
    this.#segmentBytes = segmentBytes;
    this.#lastSequence = lastSequence;
    io.requireForWritable((done) => this.ensure(done));
  }

  /** The preallocated segment, or null if it has not been created yet. */
  get prepared(): OpenSegment | null {
    return this.#prepared;
  }

  /**
   * Waits for the preallocated segment, grows it to at least `bytesMin`, and hands it to the
   * caller.
   */
  *take(bytesMin: number): Coroutine<OpenSegment> {
    while (this.#prepared === null) {
      yield* wait((next) => {
        this.#onPrepared = next;
        this.ensure(() => undefined);
      });
    }
    const segment = this.#prepared;
    const { file, info } = segment;
    if (bytesMin > info.bytes) {
      const { disk } = this.#io;
      const allocate = (done: DiskCallback): void => disk.allocate(file, bytesMin, done);
      yield* this.#io.retryOnNoSpace("allocate", info.path, allocate);
      info.bytes = bytesMin;
    }
    this.#prepared = null;
    this.#isStarting = true;
    return segment;
  }

  /** Creates the next segment in the background. The newest segment's first frame must be durable. */
  prepareNext(): void {
    this.#isStarting = false;
    this.ensure(() => undefined);
  }

  /**
   * Creates the next WAL segment if necessary. `done` receives false if there is no space, or if
   * the segment is still being created or may not be created yet.
   */
  ensure(done: (present: boolean) => void): void {
    if (this.#prepared !== null || this.#preparing || this.#isStarting) {
      done(this.#prepared !== null);
      return;
    }
    this.#preparing = true;
    const sequence = this.#lastSequence() + 1;
    const path = segmentName(sequence);
    // On a full disk, the space freed by deleting the reserve file is only enough for a small
    // segment.
    const bytes = this.#io.writable
      ? this.#segmentBytes
      : Math.min(this.#segmentBytes, this.#io.smallSegmentBytes);
    this.#io.createFile(path, bytes, (file) => {
      this.#preparing = false;
      if (file !== null) {
        this.#prepared = { file, info: { sequence, path, bytes, lastIndex: 0 } };
      }
      done(file !== null);
      const waiting = this.#onPrepared;
      if (waiting === null) return;
      this.#onPrepared = null;
      if (file !== null) waiting();
      else run(this.#io.waitForSpace(), waiting);
    });
  }
}
