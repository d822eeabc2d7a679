/** Kills the processes of a command if this process dies first. */
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { ListedProcess } from "./process-table.ts";

/**
 * The watchdog waits as a shell, which needs little memory and survives `killall node`. Its input ends
 * when this process dies. It then runs kill-command-main.ts, which skips reused pids and finds newer
 * children. If that fails, as after the package was removed, the shell kills the last known pids.
 */
const SCRIPT = `trap '' HUP INT QUIT TERM
known=';[]'
while read -r line; do known=$line; done
printf %s "\${known#*;}" | "$RUNTIME" "$PROGRAM" "$1" || kill -KILL \${known%%;*}`;

export interface CommandWatchdog {
  /** Replaces the list of the command's processes. */
  readonly update: (processes: readonly ListedProcess[]) => void;
  /** Ends the watchdog, and leaves the processes alone. */
  readonly dismiss: () => void;
  /** Kills the processes, unless the watchdog was dismissed. */
  readonly close: () => void;
}

/**
 * Returns null on Windows, and in a container without a shell.
 *
 * @param marker a unique text in the command's environment.
 */
export function startCommandWatchdog(marker: string): CommandWatchdog | null {
  if (process.platform === "win32") return null;
  const program = fileURLToPath(import.meta.resolve("./kill-command-main.ts"));
  const shell = spawn("/bin/sh", ["-c", SCRIPT, "watchdog", marker], {
    // A separate session shields the watchdog from SIGKILL for this process's group.
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
    // As arguments, these paths would let `pkill -9 -f raftarium` kill the watchdog too.
    env: { ...process.env, NODE_OPTIONS: "", RUNTIME: process.execPath, PROGRAM: program },
  }).on("error", () => {});
  if (shell.pid === undefined) return null;
  shell.stdin.on("error", () => {});
  let lastPids = "";
  return {
    update(processes) {
      const pids = processes.map(({ pid }) => pid).join(" ");
      if (pids !== lastPids) shell.stdin.write(`${pids};${JSON.stringify(processes)}\n`);
      lastPids = pids;
    },
    dismiss: () => void shell.kill("SIGKILL"),
    close: () => void shell.stdin.end(),
  };
}
