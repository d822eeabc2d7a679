/** The errors that storage reports, each with a message that tells the operator what to do. */
import type { DiskError } from "./disk.ts";
import { DURABLE_FILE } from "./file-names.ts";

/** Classifies a storage error. */
export type StorageErrorCode =
  /**
   * Data that was durable has been corrupted, in the WAL (CORRUPT_LOG) or in a snapshot
   * (CORRUPT_SNAPSHOT).
   */
  | "CORRUPT_LOG"
  | "CORRUPT_SNAPSHOT"
  /** The files were written by another cluster or another node. */
  | "FOREIGN_DATA"
  /** The files use a format version that this program does not support. */
  | "UNKNOWN_FORMAT"
  /** One or all of the WAL segments are missing. */
  | "MISSING_LOG"
  /** Entries are missing between the snapshot and the start of the log. */
  | "SNAPSHOT_GAP"
  /** A disk operation failed. The operation is never retried, and the process must exit. */
  | "DISK_FAILED"
  /** There is not enough space to open storage, or an fsync failed with ENOSPC. */
  | "DISK_FULL";

/** An error that prevents storage from opening or continuing. */
export interface StorageError {
  readonly code: StorageErrorCode;
  /** The affected file, relative to the data directory. */
  readonly file: string;
  /** The byte offset in `file`, or null if none applies. */
  readonly offset: number | null;
  /** A message for the operator that says what was expected, what was found and what to do. */
  readonly message: string;
}

const REPLACE_MEMBER_ADVICE =
  "this node must not vote with this data, but keep the directory, which may be the only copy. If a " +
  "majority of the voters is healthy, add the node as a new member with a new id and a new dataDir; " +
  "otherwise see docs/guides/troubleshooting.md for how to recover or salvage the data";

export function corruptLog(file: string, offset: number, reason: string): StorageError {
  const message =
    `cannot open the log: ${file} is damaged at byte ${offset}: ${reason}; ` +
    `these bytes were durable, so acknowledged entries may be lost; ${REPLACE_MEMBER_ADVICE}`;
  return { code: "CORRUPT_LOG", file, offset, message };
}

/** Returns the error for a corrupt `durable` file, which records how far the WAL is durable. */
export function corruptDurableFile(): StorageError {
  const message =
    `cannot open the log: ${DURABLE_FILE} is damaged, so it is not possible to check whether the ` +
    `log was truncated; ${REPLACE_MEMBER_ADVICE}`;
  return { code: "CORRUPT_LOG", file: DURABLE_FILE, offset: 0, message };
}

export function corruptSnapshot(file: string, offset: number, reason: string): StorageError {
  const message =
    `cannot open the snapshot: ${file} is damaged at byte ${offset}: ${reason}; ` +
    `the log before it may be gone; ${REPLACE_MEMBER_ADVICE}`;
  return { code: "CORRUPT_SNAPSHOT", file, offset, message };
}

export function wrongOwnerError(file: string, expected: string, found: string): StorageError {
  const message =
    `cannot open the data directory: expected files of ${expected}, but ${file} belongs to ${found}; ` +
    "give each node a data directory of its own, or restore the cluster's name if you changed it";
  return { code: "FOREIGN_DATA", file, offset: 0, message };
}

export function unknownFormat(file: string, expected: number, found: number): StorageError {
  const message =
    `cannot open ${file}: expected format version ${expected}, got ${found}; ` +
    "start the version of Raftarium that wrote it";
  return { code: "UNKNOWN_FORMAT", file, offset: 0, message };
}

export function missingLog(file: string, reason: string): StorageError {
  const message = `cannot open the log: ${file} is missing: ${reason}; restore the file; otherwise ${REPLACE_MEMBER_ADVICE}`;
  return { code: "MISSING_LOG", file, offset: null, message };
}

export function snapshotGap(file: string, reason: string): StorageError {
  const message = `cannot open the log: ${reason}; restore the missing file; otherwise ${REPLACE_MEMBER_ADVICE}`;
  return { code: "SNAPSHOT_GAP", file, offset: null, message };
}

export function diskFailureError(operation: string, file: string, error: DiskError): StorageError {
  const message =
    `cannot ${operation} ${file}: the disk returned ${error.code} (${error.message}); ` +
    `${REMEDIES[error.code] ?? "check the disk"}, then start the node again`;
  return {
    code: error.code === "ENOSPC" ? "DISK_FULL" : "DISK_FAILED",
    file,
    offset: null,
    message,
  };
}

/** Advice for the operator by errno code. Any other code suggests a faulty disk. */
const REMEDIES: Readonly<Record<string, string>> = {
  ENOSPC: "free some space",
  EACCES: "let the node's user read and write all files of the data directory",
  EPERM: "let the node's user read and write all files of the data directory",
  EROFS: "find out why the file system is read-only (often after a disk error) and remount it",
  EMFILE: "raise the number of files that a process may open (ulimit -n)",
  ENFILE: "raise the system-wide limit on open files",
  ENOENT: "check whether another process removes or moves files in the data directory",
};
