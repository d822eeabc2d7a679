/** Logs when the disk becomes full, what it lacks, and when it has space again. */
import { statfs } from "node:fs/promises";
import type { OpenedStorage } from "@raftarium/storage";
import type { Log } from "../base/logger.ts";

const MIB = 1024 * 1024;
/** While the disk stays full, a changed shortfall is logged at most this often, in cluster time. */
const UPDATE_INTERVAL_MS = 10_000;

export type MeasuredStorage = Pick<OpenedStorage, "stats" | "measureShortfall">;

/** Returns a function to call periodically with the cluster time in milliseconds. */
export function createDiskLog(
  log: Log,
  dataDir: string,
  storage: MeasuredStorage,
): (nowMs: number) => void {
  /** The shortfall in the last warning, or null if the disk has had space since then. */
  let logged: string | null = null;
  let nextUpdateMs = 0;
  let isMeasuring = false;
  const warn = async (missingBytes: number): Promise<void> => {
    const shortfall = await describeShortfall(dataDir, missingBytes);
    isMeasuring = false;
    if (shortfall === logged || storage.stats().writable) return;
    const text =
      logged === null
        ? `the disk is full: ${shortfall}. Until then, this node leads only if no other node has free space`
        : `the disk is still full: ${shortfall}`;
    log.warn({ dataDir, missingBytes }, text);
    logged = shortfall;
  };
  return (nowMs) => {
    if (storage.stats().writable) {
      if (logged !== null) log.info({ dataDir }, "the disk has free space again");
      logged = null;
    } else if (!isMeasuring && (logged === null || nowMs >= nextUpdateMs)) {
      isMeasuring = true;
      nextUpdateMs = nowMs + UPDATE_INTERVAL_MS;
      storage.measureShortfall((missingBytes) => void warn(missingBytes));
    }
  };
}

async function describeShortfall(dataDir: string, missingBytes: number): Promise<string> {
  const stats = await statfs(dataDir).catch(() => null);
  // A file system without a limit on inodes reports a total of 0.
  if (stats !== null && stats.files > 0 && stats.ffree === 0) {
    return "its file system has no free inodes; remove other programs' files there";
  }
  if (missingBytes === 0) {
    return "a write was refused although space is free; if that continues, check the file system's quota";
  }
  const mebibytes = Math.ceil(missingBytes / MIB);
  return `it lacks ${mebibytes} MiB for the next snapshot and the WAL; free or add that much space`;
}
