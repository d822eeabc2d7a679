/** Writes a data directory without starting a node, for a restore or a recovery. */
import { readdirSync, rmSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { openDisk, type NodeDisk } from "@raftarium/disk";
import { isBlank } from "@raftarium/node";
import type { OpenedStorage } from "@raftarium/storage";
import { exists } from "../base/durable-file.ts";
import type { Log } from "../base/logger.ts";
import { MARKERS, isUnfinished, markFinished, markUnfinished } from "../base/unfinished.ts";
import type { NodeConfig } from "../config/load.ts";
import { isNodeFileName } from "./node-files.ts";
import { inspectDirectory, openLockedDirectory } from "./open.ts";

const POLL_INTERVAL_MS = 100;
/**
 * A restore writes neither `addresses` nor `diverged`, so files of these names are the user's.
 * `restored` lets a repeated restore recognize the state on disk that an earlier attempt wrote.
 */
const KEPT_FILES: readonly string[] = [
  "lock.db",
  MARKERS.restore,
  "restored",
  "addresses",
  "diverged",
];

export type StorageWriter = (storage: OpenedStorage) => Promise<void>;

/**
 * Writes the storage of a directory without data. Until that succeeds, a marker keeps nodes from
 * starting there, and shows that the node's files may be deleted.
 *
 * @param prepare verifies the input, and returns its writer. If it rejects, the directory stays as it was.
 * @param beforeUnlock is called whether or not the writer has succeeded
 */
export async function initializeDataDirectory(
  config: NodeConfig,
  log: Log,
  prepare: () => Promise<StorageWriter>,
  beforeUnlock: () => void,
): Promise<void> {
  const { dataDir } = config;
  const lockFile = join(dataDir, "lock.db");
  const [hadDirectory, hadLockFile] = [exists(dataDir), exists(lockFile)];
  await withLockedDisk(dataDir, async (disk) => {
    const isRepeated = isUnfinished(dataDir, "restore");
    if (!isRepeated && !isBlank(await inspectDirectory(disk, config))) {
      throw new Error(
        `cannot restore: expected ${resolve(dataDir)} to be empty, found a node's log; move it away, or set another dataDir`,
      );
    }
    markUnfinished(dataDir, "restore");
    const write = await prepare().catch(async (error: unknown) => {
      if (!isRepeated) markFinished(dataDir, "restore");
      if (!hadLockFile) await Promise.allSettled([rm(lockFile)]);
      // This removes only an empty directory.
      if (!hadDirectory) await Promise.allSettled([rmdir(dataDir)]);
      throw error;
    });
    if (isRepeated) removeNodeFiles(dataDir);
    try {
      await writeStorage(disk, config, log, write).finally(beforeUnlock);
      markFinished(dataDir, "restore");
    } catch (error) {
      // The marker is gone if only the sync of its removal has failed.
      if (!isUnfinished(dataDir, "restore")) markUnfinished(dataDir, "restore");
      removeNodeFiles(dataDir);
      throw error;
    }
  });
}

export async function withLockedDisk<Result>(
  dataDir: string,
  task: (disk: NodeDisk) => Promise<Result>,
): Promise<Result> {
  const opened = (await promisify(openDisk)(dataDir))!;
  return task(opened.disk).finally(() => opened.unlock());
}

export function createNoSpaceError(): Error {
  return Object.assign(new Error("the disk is full"), { code: "ENOSPC" });
}

/** Opens the storage of a locked disk for `write`. Rejects if the disk fails or space runs out. */
export async function writeStorage(
  disk: NodeDisk,
  config: NodeConfig,
  log: Log,
  write: StorageWriter,
): Promise<void> {
  let failure: Error | undefined;
  const onFatal = (error: Error): void => void (failure ??= error);
  const data = await openLockedDirectory({ disk, unlock() {} }, config, log, null, onFatal);
  let timer: NodeJS.Timeout | undefined;
  // Storage never completes a write that has failed or that waits for space.
  const stalled = new Promise<never>((_resolve, reject) => {
    timer = setInterval(() => {
      if (failure !== undefined || data.storage.isBlocked())
        reject(failure ?? createNoSpaceError());
    }, POLL_INTERVAL_MS);
  });
  try {
    await Promise.race([write(data.storage), stalled]);
  } finally {
    clearInterval(timer);
    await data.close();
  }
  if (failure !== undefined) throw failure;
}

function removeNodeFiles(dataDir: string): void {
  for (const entry of readdirSync(dataDir, { withFileTypes: true })) {
    if (entry.isFile() && isNodeFileName(entry.name) && !KEPT_FILES.includes(entry.name))
      rmSync(join(dataDir, entry.name));
  }
}
