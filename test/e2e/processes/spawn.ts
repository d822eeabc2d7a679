/** Starts, polls and stops child processes for tests and benchmarks. */
import { spawn, type ChildProcess } from "node:child_process";

/**
 * The default timeout of `eventually`. It is long enough for a loaded host to start nodes and elect
 * a leader.
 */
const DEADLINE_MS = 60_000;

type NotReady = false | null | undefined;

/**
 * Polls `probe` until it returns a value other than false, null or undefined, and returns that
 * value. Errors from `probe` are retried, and the last one is included in the timeout error.
 */
export async function eventually<T>(
  description: string,
  probe: () => Promise<T | NotReady> | T | NotReady,
  deadlineMs = DEADLINE_MS,
): Promise<T> {
  const started = performance.now();
  let lastError: unknown = "none";
  for (;;) {
    try {
      const found = await probe();
      if (found !== false && found !== null && found !== undefined) return found;
    } catch (error) {
      lastError = error;
    }
    if (performance.now() - started > deadlineMs) {
      throw new Error(
        `timed out after ${deadlineMs} ms waiting for: ${description} (last error: ${String(lastError)})`,
      );
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

export interface RunningProcess {
  readonly child: ChildProcess;
  readonly pid: number;
  /** Returns everything that the process has written to stdout and stderr so far. */
  output(): string;
  /**
   * Resolves with the exit code, the name of the terminating signal, or the message of a spawn
   * error.
   */
  readonly ended: Promise<number | string>;
}

/** Every process that `run` has started. support/failure-logs.ts saves their output. */
export const startedProcesses: RunningProcess[] = [];

/** Starts a child process and captures its output. The child's stdin stays open until it exits. */
export function startChildProcess(
  program: string,
  args: readonly string[],
  cwd?: string,
  env: NodeJS.ProcessEnv = process.env,
  detached = false,
): RunningProcess {
  const child = spawn(program, args, { cwd, env, detached, stdio: ["pipe", "pipe", "pipe"] });
  const chunks: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => chunks.push(text));
  }
  const ended = new Promise<number | string>((resolve) => {
    child.once("exit", (code, signal) => resolve(code ?? signal ?? 0));
    child.once("error", (error) => resolve(error.message));
  });
  const running = { child, pid: child.pid ?? 0, output: () => chunks.join(""), ended };
  // Benchmarks and campaigns also call this function, and must not retain every process's output.
  if (process.env["VITEST"] === "true") startedProcesses.push(running);
  return running;
}

/** Stops a process with SIGTERM, and sends SIGKILL if it has not exited after `graceMs`. */
export async function stopChildProcess(running: RunningProcess, graceMs = 5000): Promise<void> {
  running.child.kill("SIGTERM");
  const timer = setTimeout(() => running.child.kill("SIGKILL"), graceMs);
  await running.ended;
  clearTimeout(timer);
}
