/** Opens and locks the data directory, and recovers the WAL and the snapshot in it. */
import { promisify } from "node:util";
import { FaultyDisk, NodeDisk, monitorLock, openDisk } from "@raftarium/disk";
import type { DelayScheduler, OpenedDisk } from "@raftarium/disk";
import type { RecoveredState } from "@raftarium/node";
import { inspectStorage, openStorage } from "@raftarium/storage";
import type { Disk, OpenedStorage, StorageError, StorageOptions } from "@raftarium/storage";
import type { NodeConfig } from "../config/load.ts";
import type { Log } from "../base/logger.ts";
import { refuseUnfinished } from "../base/unfinished.ts";
import { describeGrowth, hasFounders, loadFounders } from "./founders.ts";

export interface DataDirectory {
  /**
   * Returns by how much the data can grow before writes are refused. It uses the free space as last
   * seen, because a request must not wait for a disk that hangs.
   */
  readonly freeBytes: () => number;
  /** The fault-injecting wrapper around the disk, or null if fault injection is disabled. */
  readonly faulty: FaultyDisk | null;
  readonly storage: OpenedStorage;
  /** Flushes pending writes and releases the directory's lock. */
  close(): Promise<void>;
}

/**
 * @param delay schedules the fsyncs of a slow disk; null disables fault injection
 * @param onFatal receives the first failed write or fsync, or the loss of the directory; by default,
 *   the process exits
 */
export async function openDataDirectory(
  config: NodeConfig,
  log: Log,
  delay: DelayScheduler | null,
  onFatal: (error: Error) => void = (error) => fail(log, error.message),
): Promise<DataDirectory> {
  const opened = (await promisify(openDisk)(config.dataDir))!;
  try {
    refuseUnfinished(config.dataDir);
  } catch (error) {
    opened.unlock();
    throw error;
  }
  return openLockedDirectory(opened, config, log, delay, onFatal);
}

/** Returns the state that opening the directory would recover, and writes nothing. */
export async function inspectDirectory(disk: Disk, config: NodeConfig): Promise<RecoveredState> {
  const inspected = promisify(inspectStorage)({ disk, ...storageOptionsOf(config) });
  return (await inspected.catch(throwAsError))!;
}

/** Is like `describeGrowth`, for a directory whose node may be running, and so takes no lock. */
export async function describeGrowthOnDisk(config: NodeConfig): Promise<string | null> {
  const recovered = await inspectDirectory(new NodeDisk(config.dataDir, true), config);
  return describeGrowth(config, recovered, loadFounders(config, recovered, true));
}

function storageOptionsOf(config: NodeConfig): Omit<StorageOptions, "disk" | "onFatal"> {
  return {
    cluster: config.cluster,
    nodeId: config.id,
    wasUsed: hasFounders(config.dataDir),
    segmentBytes: config.limits.segmentBytes,
    // A custom state machine either restores its snapshot, which verifies it, or has its state on disk.
    verifiedSnapshotBytesMax: config.stateMachine === "kv" ? undefined : 16 * 1024 * 1024,
  };
}

/** Storage reports plain objects, but a program that embeds a node expects an Error. */
function throwAsError(error: unknown): never {
  throw error instanceof Error
    ? error
    : Object.assign(new Error((error as StorageError).message), error);
}

/** Is like `openDataDirectory`, for a caller that has taken the lock. */
export async function openLockedDirectory(
  opened: OpenedDisk,
  config: NodeConfig,
  log: Log,
  delay: DelayScheduler | null,
  onFatal: (error: Error) => void,
): Promise<DataDirectory> {
  const faulty = delay && new FaultyDisk(opened.disk, delay);
  const disk = faulty ?? opened.disk;
  let storage: OpenedStorage | undefined;
  let stopMonitor: (() => void) | undefined;
  const close = async (): Promise<void> => {
    stopMonitor?.();
    await new Promise<void>((resolve) => (storage ? storage.close(resolve) : resolve()));
    opened.unlock();
  };
  try {
    storage = (await promisify(openStorage)({
      disk,
      ...storageOptionsOf(config),
      onFatal: (error) => onFatal(new Error(error.message, { cause: error })),
    }))!;
    stopMonitor = monitorLock(config.dataDir, onFatal, () => storage!.activeSegment());
  } catch (error) {
    await close();
    throwAsError(error);
  }
  if (storage.torn !== null)
    log.warn(
      { torn: storage.torn },
      "truncated a torn write that a crash left at the end of the WAL",
    );
  const diskFreeBytes = lastKnownFreeBytes(disk);
  return {
    freeBytes() {
      const spareBytes = diskFreeBytes() - storage.reservedBytes();
      return storage.stats().writable ? Math.max(0, spareBytes) : 0;
    },
    faulty,
    storage,
    close,
  };
}

/**
 * Exits on the first failed write or fsync, without a retry. After a failed fsync it is unknown
 * which data is durable.
 */
function fail(log: Log, message: string): never {
  log.fatal(message);
  process.exit(1);
}

/**
 * Returns a function that does not wait for the disk: each call returns the last measured free
 * space and starts a new measurement.
 */
function lastKnownFreeBytes(disk: Disk): () => number {
  let lastFreeBytes = 0;
  let isMeasuring = false;
  const measure = (): number => {
    if (isMeasuring || disk.freeBytes === undefined) return lastFreeBytes;
    isMeasuring = true;
    disk.freeBytes((error, bytes) => {
      isMeasuring = false;
      if (error === null) lastFreeBytes = bytes;
    });
    return lastFreeBytes;
  };
  measure();
  return measure;
}
