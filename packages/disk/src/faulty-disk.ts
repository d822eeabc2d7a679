/** A Disk wrapper that injects the playground's disk faults. */
import { NO_DISK_FAULT, type DiskFault } from "@raftarium/faults";
import type { Disk, DiskCallback, DiskError, DiskFile } from "@raftarium/storage";

const IO_ERROR: DiskError = { code: "EIO", message: "EIO: i/o error (injected)" };
const NO_SPACE_ERROR: DiskError = { code: "ENOSPC", message: "ENOSPC: no space left (injected)" };

/**
 * The wall time that a failing write takes. The error ends the process, which must first send its
 * buffered observations, or observers would never learn of the entry that it was writing.
 */
const FAILURE_DELAY_MS = 150;

/** Runs `task` after `delayMs` milliseconds of cluster time. */
export type DelayScheduler = (delayMs: number, task: () => void) => void;

/**
 * Injects faults into the calls to a Disk, for nodes that run in the playground. A fault applies to
 * every call that starts after `set`. It can delay each fsync, fail the next write once, or fail
 * every operation that needs new space. As on a real full disk, writes to preallocated space still
 * succeed.
 */
export class FaultyDisk implements Disk {
  readonly #disk: Disk;
  readonly #delay: DelayScheduler;
  #fault: DiskFault = NO_DISK_FAULT;

  constructor(
    disk: Disk,
    delay: DelayScheduler = (delayMs, task) => void setTimeout(task, delayMs),
  ) {
    this.#disk = disk;
    this.#delay = delay;
  }

  get fault(): DiskFault {
    return this.#fault;
  }

  set(fault: DiskFault): void {
    this.#fault = fault;
  }

  open(
    path: string,
    mode: "create" | "existing",
    done: DiskCallback<[file: DiskFile | null]>,
  ): void {
    if (mode === "create" && this.#fault.full) {
      setImmediate(() => done(NO_SPACE_ERROR, null));
      return;
    }
    this.#disk.open(path, mode, (error, file) => {
      done(error, file === null ? null : new FaultyFile(file, this, this.#delay));
    });
  }

  allocate(file: DiskFile, size: number, done: DiskCallback): void {
    const faulty = file as FaultyFile;
    if (this.#fault.full && size > faulty.end) {
      setImmediate(() => done(NO_SPACE_ERROR));
      return;
    }
    this.#disk.allocate(faulty.file, size, (error) => {
      if (error === null) faulty.end = Math.max(faulty.end, size);
      done(error);
    });
  }

  readonly rename: Disk["rename"] = (...call) => this.#disk.rename(...call);
  readonly remove: Disk["remove"] = (...call) => this.#disk.remove(...call);
  readonly list: Disk["list"] = (done) => this.#disk.list(done);
  readonly syncDirectory: Disk["syncDirectory"] = (done) => this.#disk.syncDirectory(done);
  readonly nowUs: Disk["nowUs"] = () => this.#disk.nowUs();

  freeBytes(done: DiskCallback<[bytes: number]>): void {
    if (this.#fault.full || this.#disk.freeBytes === undefined) {
      done(null, this.#fault.full ? 0 : Number.MAX_SAFE_INTEGER);
    } else this.#disk.freeBytes(done);
  }

  /** Returns true if the `fail` fault is set, and clears the fault so that only one write fails. */
  takeFailure(): boolean {
    const { fail } = this.#fault;
    if (fail) this.#fault = { ...this.#fault, fail: false };
    return fail;
  }
}

class FaultyFile implements DiskFile {
  readonly file: DiskFile;
  /** The number of bytes of the file that are known to be allocated. */
  end = 0;
  readonly #disk: FaultyDisk;
  readonly #delay: DelayScheduler;

  constructor(file: DiskFile, disk: FaultyDisk, delay: DelayScheduler) {
    this.file = file;
    this.#disk = disk;
    this.#delay = delay;
  }

  writeThrough(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void {
    if (this.#disk.fault.delayMs > 0) {
      this.write(buffers, position, (error) => {
        if (error === null) this.sync(done);
        else done(error);
      });
      return;
    }
    this.#unlessFaulty(buffers, position, done, () =>
      this.file.writeThrough(buffers, position, done),
    );
  }

  write(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void {
    this.#unlessFaulty(buffers, position, done, () => this.file.write(buffers, position, done));
  }

  /**
   * Calls `write` unless an injected fault rejects this write, in which case `done` receives the
   * error.
   */
  #unlessFaulty(
    buffers: readonly Uint8Array[],
    position: number,
    done: DiskCallback,
    write: () => void,
  ): void {
    if (this.#disk.takeFailure()) {
      // On a busy host, all timers fire in one turn, and sockets are written only after them.
      setTimeout(() => setImmediate(() => done(IO_ERROR)), FAILURE_DELAY_MS);
      return;
    }
    const end = buffers.reduce((sum, buffer) => sum + buffer.length, position);
    if (!this.#disk.fault.full || end <= this.end) {
      this.end = Math.max(this.end, end);
      write();
      return;
    }
    // The file may have been allocated before it was opened, so read its last byte to check.
    this.file.read(end - 1, 1, (error, data) => {
      if (error !== null || data.length !== 1) {
        done(NO_SPACE_ERROR);
        return;
      }
      this.end = Math.max(this.end, end);
      write();
    });
  }

  sync(done: DiskCallback): void {
    const { delayMs } = this.#disk.fault;
    if (delayMs > 0) this.#delay(delayMs, () => this.file.sync(done));
    else this.file.sync(done);
  }

  truncate(size: number, done: DiskCallback): void {
    this.file.truncate(size, (error) => {
      if (error === null) this.end = Math.min(this.end, size);
      done(error);
    });
  }

  readonly read: DiskFile["read"] = (...call) => this.file.read(...call);
  readonly close: DiskFile["close"] = (done) => this.file.close(done);
}
