/** Tests how the reason for an exit is extracted from a process's stderr log. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { formatLogLine, readStderrTail } from "./stderr-tail.ts";

test("formatLogLine returns the message of a JSON log line, and any other line unchanged", () => {
  expect(formatLogLine('{"level":30,"msg":"became leader"}')).toBe("became leader");
  expect(formatLogLine('{"msg":"disk","err":{"message":"EIO"}}')).toBe("disk: EIO");
  expect(formatLogLine("Error: out of memory")).toBe("Error: out of memory");
  expect(formatLogLine("42")).toBe("42");
});

test.each([
  ["throw new RangeError('no such node')", "RangeError: no such node"],
  ["Promise.reject(new Error('no disk'))", "Error: no disk"],
  ["await import('./nothing.js')", /^Error.* Cannot find module/],
  ["const all = []; for (;;) all.push(new Array(1e5).fill({}))", /^FATAL ERROR: .*out of memory/],
])(
  "readStderrTail returns the error message of a process that crashed in: %s",
  (code, expected) => {
    const directory = mkdtempSync(join(tmpdir(), "raftarium-stderr-"));
    const args = ["--max-old-space-size=16", "--input-type=module", "--eval", code];
    const { stderr } = spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8" });
    const log = join(directory, "node.log");
    writeFileSync(log, `{"msg":"opening the log"}\n${stderr}`);
    expect(readStderrTail(log, 0)).toMatch(expected);
  },
);
