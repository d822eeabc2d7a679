/** Tests that a password on standard input is exactly the first line. */
import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { runScripted, serveEveryMethod } from "./testing/every-command.ts";

test.each([
  ["put k", "Put"],
  ["txn", "Txn"],
  ["propose", "Propose"],
  ["query --stdin", "Query"],
])("%s takes the first line as the password, and the rest as its input", async (line, method) => {
  const { answered, stderr, bodies } = await runScripted(`--user=ann ${line}`, {
    input: "hunter2\n\nput rest 1\n\n\n",
  });
  expect({ answered, stderr }).toEqual({ answered: ["Authenticate", method], stderr: "" });
  expect(bodies.map((body) => [body.includes("hunter2"), body.includes("rest")])).toEqual([
    [true, false],
    [false, true],
  ]);
});

test.each([
  ["a pipe", 'cat "$0" | "$@"'],
  ["a file", '"$@" < "$0"'],
])("the command of lock gets all of %s after the password", async (_, script) => {
  const { flags } = await serveEveryMethod();
  const file = join(mkdtempSync(join(tmpdir(), "raftarium-cli-")), "input");
  const rest = "line\n".repeat(20_000);
  writeFileSync(file, `hunter2\n${rest}`);
  const tool = [process.execPath, join(import.meta.dirname, "main.ts"), ...flags, "--user=ann"];
  const args = ["-c", script, file, ...tool, "lock", "job", "cat"];
  const { stdout } = await promisify(execFile)("sh", args);
  expect(stdout.length).toBe(rest.length);
});
