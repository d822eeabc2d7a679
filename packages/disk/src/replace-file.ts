/** Writes a file that the user has named, so that a failure or a power loss never leaves a part of it. */
import { randomBytes } from "node:crypto";
import { lstatSync, readlinkSync, statSync } from "node:fs";
import { open, readdir, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";

import { syncDirectoryIfPossible } from "./sync-directory.ts";

/** Returns true for a device or a pipe, which `replaceFile` would replace instead of writing to it. */
export async function isStream(path: string): Promise<boolean> {
  // These links lead to a regular file if the output is redirected.
  if (/^\/dev\/(?:std(?:in|out|err)|fd\/\d+)$/.test(path)) return true;
  const stats = await stat(path).catch(() => null);
  return stats !== null && !stats.isFile() && !stats.isDirectory();
}

/** Returns the path that a write to `path` reaches. The target of a symbolic link need not exist. */
export function followLinks(path: string): string {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path;
  // This throws for a cycle, and for a link that the kernel does not let this user follow.
  statSync(path, { throwIfNoEntry: false });
  const target = readlinkSync(path);
  // `join` would remove a `..` that follows a symbolic link.
  return followLinks(isAbsolute(target) ? target : `${dirname(path)}/${target}`);
}

/** Returns a message for the user if the file's directory does not exist, and otherwise null. */
export async function describeMissingDirectory(path: string): Promise<string | null> {
  const directory = dirname(followLinks(resolve(path)));
  const isMissing = await stat(directory).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === "ENOENT",
  );
  return isMissing ? `expected the directory ${directory}, found none; create it first` : null;
}

/** The file was replaced, but the change may not survive a power loss. */
export class UnsyncedFileError extends Error {}

/**
 * Durably replaces the file by one that only its owner can read. If `chunks` throws, the old file stays.
 * A symbolic link stays, and its target is replaced. The temporary files that killed processes have
 * left for this path are removed first.
 */
export async function replaceFile(file: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  const path = followLinks(file);
  await removeTemporaryFiles(path);
  await writeAndRename(path, chunks);
  const error = await syncDirectoryIfPossible(dirname(path));
  if (error === null) return;
  const message = `expected to sync the directory of ${path}, got ${error.message}; that file may not survive a power loss, so check the disk and save again`;
  throw Object.assign(new UnsyncedFileError(message), { path });
}

async function removeTemporaryFiles(path: string): Promise<void> {
  const directory = dirname(path);
  for (const name of (await readdir(directory).catch(skipInaccessible)) ?? []) {
    if (/^(.*)\.[\da-f]{8}\.part$/s.exec(name)?.[1] === basename(path))
      await rm(join(directory, name), { force: true }).catch(skipInaccessible);
  }
}

/** A user may write to a directory without the right to list it, or to delete another user's file. */
function skipInaccessible(error: NodeJS.ErrnoException): undefined {
  if (error.code !== "EACCES" && error.code !== "EPERM") throw error;
}

async function writeAndRename(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  // Overlapping calls must not share a temporary file.
  const temporaryPath = `${path}.${randomBytes(4).toString("hex")}.part`;
  const file = await open(temporaryPath, "wx+", 0o600);
  try {
    // Unlike `write`, `appendFile` continues after a short write, and so reports a full disk.
    for await (const chunk of chunks) await file.appendFile(chunk);
    await file.sync();
    await rename(temporaryPath, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ENOENT") throw error;
      // An overlapping call cannot tell this file from an abandoned one, and has removed it. Its
      // contents stay readable while it is open.
      return writeAndRename(path, file.createReadStream({ start: 0, autoClose: false }));
    });
  } finally {
    await file.close();
    await rm(temporaryPath, { force: true });
  }
}
