/** Kills a tree of processes if this process dies first. */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import type { Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { ownStartTicks, type TreeDescription } from "./process-tree.ts";

const SHELL = "/bin/sh";
/**
 * The watchdog waits as a shell, which needs little memory and survives `killall node`. Its input ends
 * when this process dies. It then runs watchdog-main.ts, which skips reused pids and finds newer
 * children. If that fails, as after the package was removed, the shell kills the last known pids.
 */
const SCRIPT = `trap '' HUP INT QUIT TERM
while read -r line; do last=$line; done
printf '%s\\n' "$last" | "$RUNTIME" "$PROGRAM" || kill -KILL \${last%%;*}`;
/** The delay before a killed watchdog is restarted, which limits the cost of a crash loop. */
const RESTART_DELAY_MS = 50;

export interface Watchdog {
  /** Replaces the description of the processes to kill. */
  update(tree: TreeDescription): void;
  /** Ends the watchdog, and leaves the processes alone. */
  dismiss(): void;
  /** Kills the processes, unless the watchdog was dismissed. */
  close(): void;
}

export function startWatchdog(first: TreeDescription = {}): Watchdog {
  const startTicksMin = ownStartTicks();
  let child: ChildProcess;
  let line = "";
  let isClosed = false;

  function start(): void {
    if (isClosed) return;
    child = spawnWatchdog();
    child.once("exit", () => setTimeout(start, RESTART_DELAY_MS).unref());
    child.stdin?.write(line);
  }

  function update(tree: TreeDescription): void {
    const { known = [], sessionIds = [] } = tree;
    const targets = [...known.map(({ pid }) => pid), ...sessionIds.map((id) => -id)].join(" ");
    if (line.startsWith(`${targets};`)) return;
    line = `${targets};${JSON.stringify({ startTicksMin, ...tree })}\n`;
    child.stdin?.write(line);
  }

  start();
  update(first);
  return {
    update,
    dismiss() {
      isClosed = true;
      // After a failed spawn there is no process to signal.
      if (child.pid !== undefined) child.kill("SIGKILL");
    },
    close() {
      isClosed = true;
      child.stdin?.end();
    },
  };
}

/** Without a shell, as on Windows, watchdog-main.ts itself waits for the end of its input. */
function spawnWatchdog(): ChildProcess {
  const program = fileURLToPath(import.meta.resolve("./watchdog-main.ts"));
  const hasShell = process.platform !== "win32" && existsSync(SHELL);
  const args = hasShell ? ["-c", SCRIPT, "watchdog"] : [program];
  const child: ChildProcess = spawn(hasShell ? SHELL : process.execPath, args, {
    // A separate session shields the watchdog from signals to the terminal or the process group.
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
    windowsHide: true,
    // As arguments, these paths would let `pkill -9 -f raftarium` kill the watchdog too.
    env: { ...process.env, NODE_OPTIONS: "", RUNTIME: process.execPath, PROGRAM: program },
  }).on("error", () => {});
  // Neither the watchdog nor its pipe may keep this process alive.
  child.unref();
  (child.stdin as Socket | null)?.on("error", () => {}).unref();
  return child;
}
