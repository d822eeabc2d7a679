/** Writes data directories without starting a node, for a restore or a recovery. */
import { readdirSync, rmSync } from "node:fs";
import { rm, rmdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { openDisk, type NodeDisk, type OpenedDisk } from "@raftarium/disk";
import { isNodeFileName } from "@raftarium/disk/node-files";
import { isBlank } from "@raftarium/node";
import type { OpenedStorage } from "@raftarium/storage";
import { exists } from "../base/durable-file.ts";
import type { Log } from "../base/logger.ts";
import {
  MARKERS,
  isUnfinished,
  markFinished,
  markRestoring,
  markUnfinished,
} from "../base/unfinished.ts";
import type { NodeConfig } from "../config/load.ts";
import { hasFounders } from "./founders.ts";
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

/** A restore whose input has been verified. */
export interface PreparedRestore {
  readonly index: number;
  readonly write: (config: NodeConfig, storage: OpenedStorage) => Promise<void>;
  /** Is called once all directories are written, and before any node can start. */
  readonly onWritten: () => void;
}

interface LockedDirectory extends OpenedDisk {
  readonly config: NodeConfig;
  readonly hadDirectory: boolean;
  readonly hadLockFile: boolean;
  /** True if an earlier restore has left its marker. */
  readonly isRepeated: boolean;
}

/**
 * Writes the storage of directories without data. Until all of them are written, a marker in each
 * keeps nodes from starting there, and shows that the node's files may be deleted.
 *
 * @param prepare verifies the input. If it rejects, only the founded directories stay marked.
 * @param beforeUnlock is called whether or not the writing has succeeded
 */
export async function initializeDataDirectories(
  configs: readonly NodeConfig[],
  log: Log,
  prepare: () => Promise<PreparedRestore>,
  beforeUnlock: () => void,
): Promise<void> {
  const directories: LockedDirectory[] = [];
  async function lockAndPrepare(): Promise<PreparedRestore> {
    for (const config of configs) directories.push(await lockDirectory(config));
    const unmarked = directories.filter(({ isRepeated }) => !isRepeated);
    for (const directory of unmarked) await requireBlank(directory);
    // Verifying a backup takes long, and a kill must not leave founded nodes that would serve no data.
    for (const { config } of unmarked) markUnfinished(config.dataDir, "restore");
    return prepare();
  }
  try {
    const prepared = await lockAndPrepare().catch(async (error: unknown) => {
      for (const directory of directories) await removeTraces(directory);
      throw error;
    });
    await writeDirectories(directories, log, prepared).finally(beforeUnlock);
  } finally {
    for (const directory of directories) directory.unlock();
  }
}

async function lockDirectory(config: NodeConfig): Promise<LockedDirectory> {
  const { dataDir } = config;
  const [hadDirectory, hadLockFile] = [exists(dataDir), exists(join(dataDir, "lock.db"))];
  const opened = (await promisify(openDisk)(dataDir))!;
  try {
    const isRepeated = isUnfinished(dataDir, "restore");
    return { ...opened, config, hadDirectory, hadLockFile, isRepeated };
  } catch (error) {
    opened.unlock();
    throw error;
  }
}

async function requireBlank({ disk, config }: LockedDirectory): Promise<void> {
  if (isBlank(await inspectDirectory(disk, config))) return;
  throw new Error(
    `cannot restore: expected ${resolve(config.dataDir)} to be empty, found a node's log; move it away, or set another dataDir`,
  );
}

/** Removes what a refused restore has created. */
async function removeTraces(directory: LockedDirectory): Promise<void> {
  const { dataDir } = directory.config;
  // Without its marker, a founded node would start and serve an empty store.
  if (!directory.isRepeated && !hasFounders(dataDir)) markFinished(dataDir, "restore");
  if (!directory.hadLockFile) await Promise.allSettled([rm(join(dataDir, "lock.db"))]);
  // This removes only an empty directory.
  if (!directory.hadDirectory) await Promise.allSettled([rmdir(dataDir)]);
}

async function writeDirectories(
  directories: readonly LockedDirectory[],
  log: Log,
  { index, write, onWritten }: PreparedRestore,
): Promise<void> {
  const dataDirs = directories.map(({ config }) => config.dataDir);
  for (const dataDir of dataDirs) markRestoring(dataDir, index);
  try {
    for (const { config, isRepeated } of directories)
      if (isRepeated) removeNodeFiles(config.dataDir);
    for (const { disk, config } of directories)
      await writeStorage(disk, config, log, (storage) => write(config, storage));
    onWritten();
    for (const dataDir of dataDirs) markFinished(dataDir, "restore");
  } catch (error) {
    // Some markers are gone if only their removal has failed. No node has started, because of the locks.
    for (const dataDir of dataDirs)
      if (!isUnfinished(dataDir, "restore")) markRestoring(dataDir, index);
    for (const dataDir of dataDirs) removeNodeFiles(dataDir);
    throw error;
  }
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
