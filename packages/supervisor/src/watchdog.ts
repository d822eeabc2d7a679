/** Starts the watchdog process (watchdog-main.ts) and tells it which processes to track. */
import { spawn, type ChildProcess } from "node:child_process";
import type { Socket } from "node:net";
import { fileURLToPath } from "node:url";

/** The delay before the watchdog is restarted, which limits the cost of a crash loop. */
const RESTART_DELAY_MS = 50;

/**
 * Starts the watchdog process. If it is killed, it is restarted and receives all tracked pids
 * again.
 *
 * @param args the script and its arguments, for a watchdog with the same protocol.
 */
export function startWatchdog(
  args: readonly string[] = [fileURLToPath(import.meta.resolve("./watchdog-main.ts"))],
) {
  const pids = new Set<number>();
  let closed = false;
  let child: ChildProcess | null = null;

  function start(): void {
    if (closed) return;
    const started = spawn(process.execPath, args, {
      // A separate session shields the watchdog from signals to the terminal or the process group.
      detached: true,
      stdio: ["pipe", "ignore", "ignore"],
      windowsHide: true,
    });
    child = started;
    started.unref();
    started.stdin.on("error", () => {});
    // The pipe must not keep the event loop alive. It closes when this process exits.
    (started.stdin as Socket).unref();
    started.once("error", () => {});
    started.once("exit", () => setTimeout(start, RESTART_DELAY_MS).unref());
    for (const pid of pids) started.stdin.write(`+${pid}\n`);
  }

  start();
  return {
    /** Tracks a process, which is then killed when the supervisor's process exits. */
    track(pid: number): void {
      pids.add(pid);
      child?.stdin?.write(`+${pid}\n`);
    },
    /** Stops tracking a process that has exited, because its pid may be reused. */
    untrack(pid: number): void {
      pids.delete(pid);
      child?.stdin?.write(`-${pid}\n`);
    },
    /** Stops the watchdog, which first kills all processes that it still tracks. */
    close(): void {
      closed = true;
      child?.stdin?.end();
    },
    /** Returns the watchdog's pid, or 0 if it could not be started. */
    pid: () => child?.pid ?? 0,
  };
}
