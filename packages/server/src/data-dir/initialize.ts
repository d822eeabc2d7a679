/** Fills a new data directory, and leaves none of a node's data behind if that fails. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { openDisk } from "@raftarium/disk";
import { isStorageFile, type OpenedStorage } from "@raftarium/storage";
import type { Log } from "../base/logger.ts";
import type { NodeConfig } from "../config/load.ts";
import { isNodeFileName } from "./node-files.ts";
import { openLockedDirectory, type DataDirectory } from "./open.ts";

const POLL_INTERVAL_MS = 100;

/**
 * Runs `write` on the directory's storage. If it fails, the disk fails or space runs out, removes the
 * node's files that were created meanwhile. The directory stays locked throughout, so they cannot
 * be another process's.
 *
 * @param beforeUnlock is called whether or not `write` has succeeded
 */
export async function initializeDataDirectory(
  config: NodeConfig,
  log: Log,
  write: (storage: OpenedStorage) => Promise<void>,
  beforeUnlock: () => void,
): Promise<void> {
  const opened = (await promisify(openDisk)(config.dataDir))!;
  try {
    const earlier = readdirSync(config.dataDir);
    const open = (onFatal: (error: Error) => void) =>
      openLockedDirectory({ disk: opened.disk, unlock() {} }, config, log, null, onFatal);
    await writeAndClose(open, write)
      .finally(beforeUnlock)
      .catch((error: unknown) => {
        removeCreatedFiles(config.dataDir, earlier);
        throw error;
      });
  } finally {
    opened.unlock();
  }
}

export function createNoSpaceError(): Error {
  return Object.assign(new Error("the disk is full"), { code: "ENOSPC" });
}

async function writeAndClose(
  open: (onFatal: (error: Error) => void) => Promise<DataDirectory>,
  write: (storage: OpenedStorage) => Promise<void>,
): Promise<void> {
  let failure: Error | undefined;
  const data = await open((error) => (failure ??= error));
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

function removeCreatedFiles(dataDir: string, earlier: readonly string[]): void {
  // A WAL that was there before may have come to depend on the new files of its storage.
  const hadStorage = earlier.includes("durable");
  for (const name of readdirSync(dataDir)) {
    if (earlier.includes(name) || (hadStorage && isStorageFile(name))) continue;
    if (isNodeFileName(name)) rmSync(join(dataDir, name), { force: true });
  }
}
