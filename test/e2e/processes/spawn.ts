/** Starts, polls and stops child processes for tests and benchmarks. */
import { spawn, type ChildProcess } from "node:child_process";
// Benchmarks and other tools call the processes that they start, and run without Vitest.
import "../../support/no-proxy.ts";

/**
 * The default timeout of `eventually`. It is long enough for a loaded host to start nodes and elect
 * a leader.
 */
const DEADLINE_MS = 60_000;

type NotReady = false | null | undefined;

type Probe<T> = () => Promise<T | NotReady> | T | NotReady;

/**
 * Polls `probe` until it returns a value other than false, null or undefined, and returns that
 * value. An error from `probe`, such as a failed assertion, ends the wait.
 */
export function eventually<T>(
  description: string,
  probe: Probe<T>,
  deadlineMs = DEADLINE_MS,
): Promise<T> {
  return retryOn(null, description, probe, deadlineMs);
}

/** The errors of grpc-js and `fetch` for a process that has exited or is not listening yet. */
export const CONNECTION_FAILED =
  /No connection established|Connection dropped|ECONNREFUSED|ECONNRESET|EPIPE|fetch failed/;

/** The gRPC errors of a cluster that is starting or electing a leader, with production timeouts. */
export const NOT_SERVING = /UNAVAILABLE|DEADLINE_EXCEEDED/;

/** Like `eventually`, but also repeats `probe` after an error that matches `expected`. */
export async function retryOn<T>(
  expected: RegExp | null,
  description: string,
  probe: Probe<T>,
  deadlineMs = DEADLINE_MS,
): Promise<T> {
  const startedMs = performance.now();
  let cause: unknown;
  for (;;) {
    try {
      const found = await probe();
      if (found !== false && found !== null && found !== undefined) return found;
    } catch (error) {
      if (expected?.test(String(error)) !== true) throw error;
      cause = error;
    }
    const waitedMs = performance.now() - startedMs;
    if (waitedMs > deadlineMs) {
      throw new Error(`timed out after ${deadlineMs} ms waiting for: ${description}`, { cause });
    }
    // Poll less often during a long wait, which the polling itself would prolong on a busy host.
    await new Promise((resolve) => setTimeout(resolve, Math.min(20 + waitedMs / 20, 250)));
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
