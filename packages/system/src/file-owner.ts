/** Whether whoever wrote its process id into a file still runs. */
import { readFileSync, statSync } from "node:fs";
import { readProcess, startedMs } from "./process-table.ts";

/** Start times are exact to the second. */
const TOLERANCE_MS = 2_000;

/**
 * The process that wrote its id into this file; null: there is no such file, or that process has ended.
 * Systems give ids to others later: one that began after the file was written did not write it.
 */
export async function ownerOf(file: string): Promise<number | null> {
  let pid: number;
  let writtenMs: number;
  try {
    pid = Number(readFileSync(file, "utf8"));
    writtenMs = statSync(file).mtimeMs;
  } catch {
    return null;
  }
  if (!Number.isSafeInteger(pid) || pid <= 0 || !isTaken(pid)) return null;
  try {
    const facts = await readProcess(pid);
    return facts === null || startedMs(facts) > writtenMs + TOLERANCE_MS ? null : pid;
  } catch {
    // The system doesn't say: it may be the one.
    return pid;
  }
}

function isTaken(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}
