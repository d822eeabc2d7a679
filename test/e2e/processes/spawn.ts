/** Processes for tests and benchmarks: started, waited for, and ended by their id. */
import { spawn, type ChildProcess } from "node:child_process";

/** So long that a busy machine can start processes, elect a leader and give nodes a turn. */
const DEADLINE_MS = 60_000;

type Nothing = false | null | undefined;

/**
 * Waits until `probe` gives something other than false, null or undefined. It may throw meanwhile: the last
 * error is thrown when the deadline passes.
 */
export async function eventually<T>(
  what: string,
  probe: () => Promise<T | Nothing> | T | Nothing,
  deadlineMs = DEADLINE_MS,
): Promise<T> {
  const started = performance.now();
  let last: unknown = "nothing yet";
  for (;;) {
    try {
      const found = await probe();
      if (found !== false && found !== null && found !== undefined) return found;
    } catch (error) {
      last = error;
    }
    if (performance.now() - started > deadlineMs) {
      throw new Error(`${what}: not within ${deadlineMs} ms (last: ${String(last)})`);
    }
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

export interface Running {
  readonly child: ChildProcess;
  readonly pid: number;
  /** What it has written on standard output and standard error, so far. */
  output(): string;
  /** Resolves with the exit code, or the signal's name. */
  readonly ended: Promise<number | string>;
}

/** Starts a process. Its standard input stays open until it ends. */
export function run(
  program: string,
  args: readonly string[],
  cwd?: string,
  env: NodeJS.ProcessEnv = process.env,
): Running {
  const child = spawn(program, args, { cwd, env, stdio: ["pipe", "pipe", "pipe"] });
  const chunks: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => chunks.push(text));
  }
  const ended = new Promise<number | string>((resolve) => {
    child.once("exit", (code, signal) => resolve(code ?? signal ?? 0));
    child.once("error", (error) => resolve(error.message));
  });
  return { child, pid: child.pid ?? 0, output: () => chunks.join(""), ended };
}

/** SIGTERM, then SIGKILL if that is not answered in time. */
export async function end(running: Running, graceMs = 5000): Promise<void> {
  running.child.kill("SIGTERM");
  const timer = setTimeout(() => running.child.kill("SIGKILL"), graceMs);
  await running.ended;
  clearTimeout(timer);
}
