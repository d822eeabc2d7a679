/** Fsyncs directories that belong to the user, and so may not allow it. */
import { realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";

import type { DiskError } from "@raftarium/storage";

import { DataDirectoryError, toDataDirectoryError } from "./errors.ts";
import { NodeDisk } from "./node-disk.ts";

/** The file system has no fsync for directories. */
const UNSUPPORTED = /^E(?:INVAL|NOTSUP|NOSYS|BADF|ISDIR)$/;
const UNREADABLE = /^E(?:ACCES|PERM)$/;

/** Resolves with an error if the directory cannot be synced, which a node needs for its WAL. */
export async function checkDirectorySync(directory: string): Promise<DataDirectoryError | null> {
  const error = await syncDirectory(directory);
  if (error === null) return null;
  if (!UNSUPPORTED.test(error.code))
    return toDataDirectoryError(directory, { name: "Error", ...error });
  return new DataDirectoryError(
    "FAILED",
    `cannot use data directory ${directory}: expected its file system to sync directories, got ` +
      `${error.code}, as from a virtual machine's shared folder; choose another dataDir or --data-dir`,
  );
}

function syncDirectory(directory: string): Promise<DiskError | null> {
  return new Promise((resolve) => new NodeDisk(directory).syncDirectory(resolve));
}

/** Resolves with the error if the fsync was possible and has failed. */
export async function syncDirectoryIfPossible(directory: string): Promise<DiskError | null> {
  const error = await syncDirectory(directory);
  return error === null || UNSUPPORTED.test(error.code) || UNREADABLE.test(error.code)
    ? null
    : error;
}

/** Makes a directory's path durable, up to the root of its file system. */
export async function syncAncestors(directory: string): Promise<void> {
  let path = await realpath(directory);
  const { dev } = await stat(path);
  while (path !== dirname(path)) {
    path = dirname(path);
    if ((await stat(path)).dev !== dev) return;
    const error = await syncDirectoryIfPossible(path);
    if (error !== null && error.code !== "EROFS")
      throw Object.assign(new Error(`expected to sync ${path}, got ${error.message}`), {
        code: error.code,
      });
  }
}
