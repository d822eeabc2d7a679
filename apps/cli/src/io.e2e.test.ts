/** Tests how a real process classifies its standard input. */
import { execFile, execFileSync } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const SCRIPT = `import { processIo } from "${new URL("io.ts", import.meta.url).href}";
process.stdout.write(await processIo().probeInput());`;

test.each([
  ["a pipe with data", 'echo a | "$@"', "data"],
  ["a pipe without data", 'true | "$@"', "empty"],
  ["a closed pipe from Node.js", '"$@"', "empty"],
  ["a file, which stays unread", '{ "$@"; head -c 3; } < "$0"', "data/**"],
  ["/dev/null", '"$@" < /dev/null', "empty"],
  ["a closed descriptor", '"$@" <&-', "empty"],
])("probeInput() with %s (%s) returns %s", (_, line, expected) => {
  const args = ["-c", line, import.meta.filename, process.execPath, "--eval", SCRIPT];
  expect(execFileSync("sh", args, { encoding: "utf8" })).toBe(expected);
});

test("a pipe that stays open, as under ssh, is silent and lets the process exit", async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--eval", SCRIPT]);
  expect(stdout).toBe("silent");
});
