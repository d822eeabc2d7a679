/** Tests that the verdict on the TypeScript example does not depend on the files that hold its runs. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { mainFinding } from "@raftarium/see";
import { expect, test } from "vitest";
import { expectLayoutsOfCorrectRuns, readRuns, splitByNode } from "./layouts.ts";

const PROGRAM = join(import.meta.dirname, "../../../examples/your-own-raft/typescript/run.ts");

const runExample = (...args: string[]): string =>
  execFileSync(process.execPath, [PROGRAM, ...args], { encoding: "utf8", maxBuffer: 2 ** 26 });

test("the correct example has no violation in any layout of its files", () => {
  expectLayoutsOfCorrectRuns(runExample("--runs", "3"), 3);
});

test("files with markers show a lost vote in the same runs as one file", () => {
  const output = runExample("--runs", "6", "--bug", "forgets-vote");
  const listFindings = (files: readonly string[]) =>
    readRuns(files).map((run) => mainFinding(run)?.name);
  const expected = listFindings([output]);
  expect(expected).toContain("persist before promise");
  expect(listFindings(splitByNode(output, [0, 1, 2]))).toEqual(expected);
});
