/** Tests how a real process classifies its standard input. */
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";

const SCRIPT = `import { processIo } from "${new URL("io.ts", import.meta.url).href}";
process.stdout.write(String(processIo().isInputRedirected()));`;

test.each([
  ["a shell's pipe", 'echo a | "$@"', "true"],
  ["a pipe from Node.js", '"$@"', "true"],
  ["a file", '"$@" < "$0"', "true"],
  ["/dev/null", '"$@" < /dev/null', "false"],
  ["a closed descriptor", '"$@" <&-', "false"],
])("isInputRedirected() with %s (%s) returns %s", (_, line, expected) => {
  const args = ["-c", line, import.meta.filename, process.execPath, "--eval", SCRIPT];
  expect(execFileSync("sh", args, { encoding: "utf8" })).toBe(expected);
});
