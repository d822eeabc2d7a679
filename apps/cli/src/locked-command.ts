/** Runs the command of `lock`, and ends all of its processes before the lock is released. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { ProcessTree } from "@raftarium/system/process-tree";
import { EXIT_CODE } from "./exit-code.ts";

/** Marks the command's processes. Under nested locks, it has one marker for each lock. */
const MARKER_VARIABLE = "RAFTARIUM_LOCK_IDS";
const POLL_MS = 100;
/** The number of polls after which the user is told why the tool has not exited. */
const QUIET_POLLS = 20;

export interface LockedCommandOptions {
  readonly fence: bigint;
  /** Terminates the command. */
  readonly stop: AbortSignal;
  readonly warn: (text: string) => void;
}

/**
 * Resolves to the command's exit code. Unless the command exits normally before `stop` is aborted,
 * its processes get SIGTERM, and the call waits until all of them have ended.
 */
export async function runLockedCommand(
  program: string,
  args: readonly string[],
  { fence, stop, warn }: LockedCommandOptions,
): Promise<number> {
  if (stop.aborted) return EXIT_CODE.failed;
  const marker = randomUUID();
  const env = {
    ...process.env,
    RAFTARIUM_FENCE: String(fence),
    [MARKER_VARIABLE]: `${process.env[MARKER_VARIABLE] ?? ""} ${marker}`.trim(),
  };
  // A detached command has its own process group, but cannot prompt on the terminal.
  const detached = process.platform !== "win32" && !hasControllingTerminal();
  const child = spawn(program, args, { stdio: "inherit", env, detached });
  const { pid } = child;
  if (pid === undefined) throw (await once(child, "error"))[0];
  // A command of another user, such as one under sudo, may refuse signals and keep running.
  child.on("error", (error) => warn(`cannot signal the command: ${error.message}`));
  const tree = new ProcessTree(detached ? [pid] : [], marker);
  tree.add(pid);

  await new Promise((resolve) => {
    child.once("exit", resolve);
    stop.addEventListener("abort", resolve, { once: true });
  });
  if (child.exitCode !== null) return child.exitCode;

  if (!tree.signal("SIGTERM")) child.kill();
  // A stopped process handles SIGTERM only once it continues.
  tree.signal("SIGCONT");
  for (let polls = 1; ; polls += 1) {
    await setTimeout(POLL_MS);
    const running = new Set(tree.pids());
    if (child.exitCode === null && child.signalCode === null) running.add(pid);
    if (running.size === 0) return child.exitCode ?? EXIT_CODE.failed;
    if (polls === QUIET_POLLS) {
      const pids = [...running].join(" ");
      warn(`The command is still running after SIGTERM. Wait, or run: kill -KILL ${pids}`);
    }
  }
}

/** Programs such as ssh prompt on /dev/tty even if all standard streams are redirected. */
function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}
