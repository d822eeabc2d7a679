import { readFileSync } from "node:fs";

/**
 * Returns whether a process is stopped by a signal (state T in /proc/PID/stat; see proc(5)).
 * Returns null if the process does not exist or the system has no /proc.
 */
export function isStopped(pid: number): boolean | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The second field is the program name in parentheses, which may contain any character.
    return stat[stat.lastIndexOf(")") + 2] === "T";
  } catch {
    return null;
  }
}
