/** Runs the command of `lock`, and ends all of its processes before the lock is released. */
import { spawn, type ChildProcess } from "node:child_process";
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
/** The time that a command has to clean up after Ctrl-C, before it gets SIGTERM. */
const CLEANUP_MS = 10_000;
/** With these exit codes, a script reports SIGHUP, SIGINT or SIGTERM. */
const SIGNALED_EXIT_CODES = [129, 130, 143];

export interface LockedCommandOptions {
  readonly fence: bigint;
  /** Aborted when the tool gets a signal. */
  readonly interrupted: AbortSignal;
  readonly lost: AbortSignal;
  readonly warn: (text: string) => void;
}

/**
 * Resolves to the command's exit code. Unless the command exits normally before an interruption or a
 * loss, its processes get SIGTERM, and the call waits until all of them have ended.
 */
export async function runLockedCommand(
  program: string,
  args: readonly string[],
  { fence, interrupted, lost, warn }: LockedCommandOptions,
): Promise<number> {
  if (interrupted.aborted || lost.aborted) return EXIT_CODE.failed;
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

  const exit = new AbortController();
  child.once("exit", () => exit.abort());
  const stopWatchdog = detached ? killGroupIfToolDies(pid) : null;

  let isCtrlC = false;
  process.once("SIGINT", () => (isCtrlC = !detached));
  await aborted(AbortSignal.any([exit.signal, interrupted, lost]));
  if (child.exitCode === null || SIGNALED_EXIT_CODES.includes(child.exitCode)) {
    // Ctrl-C has reached the command and its children, and SIGTERM would interrupt their cleanup.
    if (isCtrlC) {
      const deadlineMs = performance.now() + CLEANUP_MS;
      while (!lost.aborted && performance.now() < deadlineMs && runningPids(child, tree).size > 0)
        await setTimeout(POLL_MS);
    }
    await terminate(child, tree, warn);
  }
  stopWatchdog?.();
  return child.exitCode ?? EXIT_CODE.failed;
}

/** Sends SIGTERM to the command's processes, and waits until all of them have ended. */
async function terminate(
  child: ChildProcess,
  tree: ProcessTree,
  warn: LockedCommandOptions["warn"],
): Promise<void> {
  if (!tree.signal("SIGTERM")) child.kill();
  // A stopped process handles SIGTERM only once it continues.
  tree.signal("SIGCONT");
  for (let polls = 1; ; polls += 1) {
    await setTimeout(POLL_MS);
    const running = runningPids(child, tree);
    if (running.size === 0) return;
    if (polls === QUIET_POLLS) {
      const pids = [...running].join(" ");
      warn(`The command is still running after SIGTERM. Wait, or run: kill -KILL ${pids}`);
    }
  }
}

function runningPids(child: ChildProcess, tree: ProcessTree): ReadonlySet<number> {
  const running = new Set(tree.pids());
  if (child.exitCode === null && child.signalCode === null) running.add(child.pid!);
  return running;
}

/** A supervisor that kills the tool's process group expects the command to die with it. */
function killGroupIfToolDies(groupPid: number): () => void {
  const watchdog = spawn("sh", ["-c", `read line || kill -KILL -${groupPid}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  // A container may have no shell.
  watchdog.on("error", () => {});
  watchdog.stdin.on("error", () => {});
  return () => void watchdog.stdin.end("\n");
}

export async function aborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, "abort");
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
