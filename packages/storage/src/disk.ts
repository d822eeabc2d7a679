/**
 * The Disk port: the file operations that storage is built on. It uses callbacks so that the
 * simulator controls when each operation completes and what a crash leaves behind.
 *
 * Paths are relative to the data directory and use `/`. Callbacks run asynchronously. A file's
 * content is durable only after `sync`, and its name only after `syncDirectory`.
 */

export interface DiskError {
  /** An errno code such as `ENOSPC`, `EIO` or `ENOENT`. */
  readonly code: string;
  readonly message: string;
}

/** Called when an operation completes. `error` is null on success. */
export type DiskCallback<Found extends readonly unknown[] = []> = (
  error: DiskError | null,
  ...found: Found
) => void;

export interface DiskEntry {
  readonly path: string;
  readonly size: number;
}

export interface DiskFile {
  /** Writes all of `buffers` consecutively, starting at byte `position`. */
  write(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void;
  /**
   * Writes and flushes these bytes in one operation, which takes half as long as `write` followed
   * by `sync` on the same thread pool. Earlier unsynced writes are not flushed.
   */
  writeThrough(buffers: readonly Uint8Array[], position: number, done: DiskCallback): void;
  /** Flushes all writes to this file (fdatasync). */
  sync(done: DiskCallback): void;
  truncate(size: number, done: DiskCallback): void;
  /** Reads up to `length` bytes. The result is shorter only at the end of the file. */
  read(position: number, length: number, done: DiskCallback<[data: Uint8Array]>): void;
  close(done: DiskCallback): void;
}

export interface Disk {
  /**
   * Opens a file. Mode `create` fails with EEXIST if the file exists, and mode `existing` fails
   * with ENOENT if it does not.
   */
  open(
    path: string,
    mode: "create" | "existing",
    done: DiskCallback<[file: DiskFile | null]>,
  ): void;
  /**
   * Preallocates the file to `size` bytes, so that later writes neither extend it nor run out of
   * space.
   */
  allocate(file: DiskFile, size: number, done: DiskCallback): void;
  rename(from: string, to: string, done: DiskCallback): void;
  remove(path: string, done: DiskCallback): void;
  list(done: DiskCallback<[files: readonly DiskEntry[]]>): void;
  /** Fsyncs the directory, which makes file creations, renames and removals durable. */
  syncDirectory(done: DiskCallback): void;
  /**
   * Reports the free space in bytes, and may call `done` synchronously. If a Disk omits this
   * method, a full disk is detected only when an operation fails.
   */
  freeBytes?(done: DiskCallback<[bytes: number]>): void;
  /**
   * Returns monotonic time in microseconds. It is used only to measure fsyncs, never for decisions.
   */
  nowUs(): number;
}
