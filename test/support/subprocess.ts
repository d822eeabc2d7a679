/** Runs a subprocess and collects its output. */
import { spawn } from "node:child_process";
import { join } from "node:path";

const PACKAGES = { buf: "@bufbuild/buf", oxfmt: "oxfmt", oxlint: "oxlint", tsc: "typescript" };

/** Returns a tool's JavaScript entry point. On Windows, its file in node_modules/.bin needs a shell. */
export function scriptOf(tool: keyof typeof PACKAGES): string {
  return join(import.meta.dirname, "../../node_modules", PACKAGES[tool], "bin", tool);
}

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
