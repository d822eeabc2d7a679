/** Writes a file that the user has named, so that a failure or a power loss never leaves a part of it. */
import { randomBytes } from "node:crypto";
import { open, rename, rm, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";

import { syncDirectoryIfPossible } from "./sync-directory.ts";

/** Returns true for a device or a pipe, which `replaceFile` would replace instead of writing to it. */
export async function isStream(path: string): Promise<boolean> {
  // These links lead to a regular file if the output is redirected.
  if (/^\/dev\/(?:std(?:in|out|err)|fd\/\d+)$/.test(path)) return true;
  const stats = await stat(path).catch(() => null);
  return stats !== null && !stats.isFile() && !stats.isDirectory();
}

/** Returns a message for the user if the file's directory does not exist, and otherwise null. */
export async function describeMissingDirectory(path: string): Promise<string | null> {
  const directory = dirname(resolve(path));
  const isMissing = await stat(directory).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === "ENOENT",
  );
  return isMissing ? `expected the directory ${directory}, found none; create it first` : null;
}

/** Durably replaces the file by one that only its owner can read. If `chunks` throws, the old file stays. */
export async function replaceFile(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  // Overlapping calls must not share a temporary file.
  const temporaryPath = `${path}.${randomBytes(4).toString("hex")}.part`;
  const file = await open(temporaryPath, "wx", 0o600);
  try {
    // Unlike `write`, `appendFile` continues after a short write, and so reports a full disk.
    for await (const chunk of chunks) await file.appendFile(chunk);
    await file.sync();
    await rename(temporaryPath, path);
  } finally {
    await file.close();
    await rm(temporaryPath, { force: true });
  }
  const error = await syncDirectoryIfPossible(dirname(path));
  if (error === null) return;
  const message = `expected to sync the directory of ${path}, got ${error.message}; that file may not survive a power loss, so check the disk and save again`;
  throw Object.assign(new Error(message), { path });
}
