/** Runs the subprocesses of the test commands. */
import { spawn, type ChildProcess } from "node:child_process";
import { getPriority, setPriority } from "node:os";

/** At this nice value, a process gets a quarter of a core that it shares with an ordinary one. */
const NICE = 5;

/** Keeps CPU-bound work from delaying the tests that run in real time. */
export function lowerPriority({ pid }: ChildProcess): void {
  if (pid !== undefined) setPriority(pid, Math.max(NICE, getPriority()));
}

export interface SubprocessResult {
  readonly passed: boolean;
  /** Everything that the command wrote to stdout and stderr, or the reason why it did not start. */
  readonly output: string;
}

export function runToEnd(
  [program, ...args]: readonly [string, ...string[]],
  { isBackground = false, env = {} } = {},
): Promise<SubprocessResult> {
  const child = spawn(program, args, {
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...env },
  });
  if (isBackground) lowerPriority(child);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  }
  return new Promise((resolve) => {
    child.on("error", ({ message }) => resolve({ passed: false, output: message }));
    child.on("close", (status) => resolve({ passed: status === 0, output }));
  });
}
