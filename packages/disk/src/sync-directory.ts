/** Fsyncs a directory that belongs to the user, and so may not allow it. */
import type { DiskCallback } from "@raftarium/storage";

import { NodeDisk } from "./node-disk.ts";

/**
 * Reports only the errors that mean lost data. Any other, such as EACCES for a directory that cannot
 * be read or EINVAL from a file system without this fsync, means that it is impossible.
 */
export function syncDirectoryIfPossible(directory: string, done: DiskCallback): void {
  new NodeDisk(directory).syncDirectory((error) =>
    done(error?.code === "EIO" || error?.code === "ENOSPC" ? error : null),
  );
}
