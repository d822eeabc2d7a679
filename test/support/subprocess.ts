/** Runs a subprocess and collects its output. */
import { spawn } from "node:child_process";

export interface SubprocessResult {
  readonly passed: boolean;
  /** Everything that the command wrote to stdout and stderr, or the reason why it did not start. */
  readonly output: string;
}

export function runToEnd(
  [program, ...args]: readonly [string, ...string[]],
  { env = {} } = {},
): Promise<SubprocessResult> {
  const child = spawn(program, args, {
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...env },
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  }
  return new Promise((resolve) => {
    child.on("error", ({ message }) => resolve({ passed: false, output: message }));
    child.on("close", (status) => resolve({ passed: status === 0, output }));
  });
}
