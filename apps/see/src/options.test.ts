/** Tests how `raftarium see` tells a test command from log files. */
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { parseSeeOptions } from "./options.ts";

test.each(["--check -- go test -run 3C", "-- make raft1"])(
  "`see %s` means the same after PowerShell has removed the separator",
  (line) => {
    const args = line.split(" ");
    expect(parseSeeOptions(args.filter((arg) => arg !== "--"))).toEqual(parseSeeOptions(args));
  },
);

test("a log file named make and the helper for Go are not commands", () => {
  const directory = process.cwd();
  process.chdir(tmpdir());
  onTestFinished(() => process.chdir(directory));
  writeFileSync("make", "");
  expect(parseSeeOptions(["make"])).toMatchObject({ files: ["make"], command: null });
  expect(parseSeeOptions(["--helper", "go"])).toMatchObject({ helper: "go", command: null });
});
