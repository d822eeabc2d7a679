/** The data directory, opened: its disk and the log in it. */
import { promisify } from "node:util";
import { FaultyDisk, openDisk } from "@raftarium/disk";
import { openStorage, type Disk, type OpenedStorage } from "@raftarium/storage";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";

export interface OpenedData {
  /**
   * Returns by how much the data can grow before writes are refused. It uses the free space as last
   * seen, because a request must not wait for a disk that hangs.
   */
  readonly freeBytes: () => number;
  /** The disk, where a playground may break it; null: no playground. */
  readonly faulty: FaultyDisk | null;
  readonly storage: OpenedStorage;
  /** Writes what waits, and lets another process in. */
  close(): Promise<void>;
}

/** @param speed of the cluster, for a playground's delays; null: no playground. */
export async function openData(
  config: NodeConfig,
  log: Log,
  speed: (() => number) | null,
): Promise<OpenedData> {
  const opened = (await promisify(openDisk)(config.dataDir))!;
  const faulty =
    speed === null
      ? null
      : new FaultyDisk(opened.disk, (delayMs, task) => void setTimeout(task, delayMs / speed()));
  const disk = faulty ?? opened.disk;
  const storage = (await promisify(openStorage)({
    disk,
    cluster: config.cluster,
    nodeId: config.id,
    segmentBytes: config.limits.segmentBytes,
    onFatal: (error) => fail(log, error.message),
  }))!;
  if (storage.torn !== null)
    log.warn({ torn: storage.torn }, "cut off what a crash left unfinished");
  const diskFreeBytes = lastKnownFreeBytes(disk);
  return {
    freeBytes() {
      const spareBytes = diskFreeBytes() - storage.reservedBytes();
      return storage.stats().writable ? Math.max(0, spareBytes) : 0;
    },
    faulty,
    storage,
    async close() {
      await new Promise<void>((resolve) => storage.close(resolve));
      opened.unlock();
    },
  };
}

/**
 * The first failed write or sync ends the process, and nothing is tried again: after a failed sync
 * nobody can know what is durable.
 */
function fail(log: Log, message: string): never {
  log.fatal(message);
  process.exit(1);
}

/** Returns a function that gives what was free at its last call, and looks again. */
function lastKnownFreeBytes(disk: Disk): () => number {
  let known = 0;
  let looking = false;
  const look = (): number => {
    if (looking || disk.freeBytes === undefined) return known;
    looking = true;
    disk.freeBytes((error, bytes) => {
      looking = false;
      if (error === null) known = bytes;
    });
    return known;
  };
  look();
  return look;
}
