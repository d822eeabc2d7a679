/**
 * The watchdog process, which runs in its own session and kills the nodes if the supervisor dies.
 *
 * It reads the lines `+PID` (track this process) and `-PID` (stop tracking it) from standard input.
 * When that pipe closes, it sends SIGKILL to every tracked process, which also works on paused
 * ones. This file imports no other project code, so that nothing can keep it from starting.
 */
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";

/**
 * Maps each tracked pid to its start time, if the system reports one, to guard against pid reuse.
 */
const tracked = new Map<number, string | null>();

/**
 * Returns the start time of a process (field 22 of /proc/PID/stat; see proc(5)), or null if that
 * file does not exist.
 */
function startTime(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The second field is the program name in parentheses, which may contain any character.
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19] ?? null;
  } catch {
    return null;
  }
}

function handleLine(line: string): void {
  const pid = Number(line.slice(1));
  if (!Number.isSafeInteger(pid) || pid <= 1) return;
  if (line.startsWith("+")) tracked.set(pid, startTime(pid));
  else if (line.startsWith("-")) tracked.delete(pid);
}

function killAll(): never {
  for (const [pid, started] of tracked) {
    if (startTime(pid) !== started) continue;
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // The process has already exited.
    }
  }
  process.exit(0);
}

createInterface({ input: process.stdin }).on("line", handleLine).on("close", killAll);
process.stdin.on("error", killAll);

// Ignore termination signals, so that the watchdog survives until it has killed the nodes.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const) {
  process.on(signal, () => {});
}
