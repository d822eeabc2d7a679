/** Fsyncs directories that belong to the user, and so may not allow it. */
import { realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";

import type { DiskError } from "@raftarium/storage";

import { NodeDisk } from "./node-disk.ts";

/** The directory cannot be read, or its file system has no fsync for directories. */
const IMPOSSIBLE = /^E(?:ACCES|PERM|INVAL|NOTSUP|NOSYS|BADF|ISDIR)$/;

/** Resolves with the error if the fsync was possible and has failed. */
export function syncDirectoryIfPossible(directory: string): Promise<DiskError | null> {
  return new Promise((resolve) =>
    new NodeDisk(directory).syncDirectory((error) =>
      resolve(IMPOSSIBLE.test(error?.code ?? "") ? null : error),
    ),
  );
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
      throw new Error(`expected to sync ${path}, got ${error.message}`);
  }
}
