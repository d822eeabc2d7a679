/** Finds the live process that owns a PID file. */
import { statSync } from "node:fs";
import { readSmallText } from "./bounded-files.ts";
import { readProcess, processStartMs } from "./process-table.ts";

/**
 * The tolerance for comparing times, because process start times are accurate only to about a
 * second.
 */
const TOLERANCE_MS = 2_000;

/**
 * Returns the PID in a PID file, or null if the file does not exist or its writer has exited. PIDs
 * are reused, so a process that started after the file was written does not count as its writer.
 */
export async function readPidFileOwner(file: string): Promise<number | null> {
  let pid: number;
  let writtenMs: number;
  try {
    pid = Number(readSmallText(file));
    writtenMs = statSync(file).mtimeMs;
  } catch {
    return null;
  }
  if (!Number.isSafeInteger(pid) || pid <= 0 || !isPidInUse(pid)) return null;
  try {
    const info = await readProcess(pid);
    return info === null || processStartMs(info) > writtenMs + TOLERANCE_MS ? null : pid;
  } catch {
    // The process cannot be inspected, so assume that it owns the PID file.
    return pid;
  }
}

function isPidInUse(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
