/** Runs `pnpm exercises` on a copy of the core without Git. */
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { readSource, ROOT } from "../../apps/web/bin/extract-function.ts";
import type { FunctionName } from "../../packages/raft/test/figure-2/index.ts";
import { isCoreEdited } from "../../packages/system/src/index.ts";
import { readOptions, runExercises } from "./command.ts";
import { NAMES, PATHS, readVersion } from "./source.ts";

let root: string;

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "exercises-")));
  for (const folder of ["packages/raft/src", "packages/raft/test"]) {
    cpSync(join(ROOT, folder), join(root, folder), { recursive: true });
  }
});

const read = (path: string): string => readFileSync(join(root, path), "utf8");

async function exercises(...args: string[]): Promise<{ exitCode: number; output: string }> {
  const lines: string[] = [];
  const exitCode = await runExercises(root, readOptions(args), (line) => lines.push(line));
  return { exitCode, output: lines.join("\n") };
}

function edit(path: string, from: string | RegExp, to: string): void {
  writeFileSync(join(root, path), read(path).replace(from, to));
}

async function write(name: FunctionName, body: string): Promise<void> {
  await exercises("--start", name);
  edit(PATHS[name], `throw new Error("${name} is not written yet");`, body);
}

test("each function is graded independently, and the first mistake is explained", async () => {
  await exercises("--start", "all");
  await exercises("--restore", "handleRequestVote");
  await write(
    "majorityValue",
    "console.log(voters); return voters.map(valueOf).sort()[voters.length >> 1];",
  );
  await write("handleRejection", "progress.becomeProbe(progress.nextIndex - 1);");
  const { exitCode, output } = await exercises();
  expect(exitCode).toBe(1);
  expect(output.split("\n")).toEqual([
    "isUpToDate         not written yet",
    "handleRequestVote  passed (our solution)",
    "logMatches         not written yet",
    "appendNew          not written yet",
    "majorityValue      failed",
    "maybeCommit        not written yet",
    "handleRejection    passed",
    "followCommit       not written yet",
    "handleSuccess      not written yet",
    "enterTerm          not written yet",
    "",
    expect.stringMatching(/^majorityValue, at packages\/raft\/src\/quorum.ts:\d+$/u),
    "  Situation: The voters have the ids 1, 3 and the values 8, 4.",
    "  Expected:  4",
    "  Actual:    8",
    "  Logged:    [ 1, 3 ]",
  ]);
  expect(await exercises("handleRejection")).toMatchObject({ exitCode: 0 });
});

test("--json gives every function's status and failing case", async () => {
  await write("isUpToDate", "return true;");
  // This body equals ours, but the student wrote it below the task.
  await write("logMatches", "return this.log.term(prevLogIndex) === prevLogTerm;");
  await write("appendNew", "if (");
  const { exitCode, output } = await exercises("--json", ...NAMES.slice(0, 4));
  expect(exitCode).toBe(1);
  expect(JSON.parse(output)).toMatchObject({
    functions: [
      { name: "isUpToDate", status: "failed", failingCase: { expected: "false", actual: "true" } },
      { name: "handleRequestVote", status: "passed (our solution)", failingCase: null },
      { name: "logMatches", status: "passed", failingCase: null, error: null },
      { name: "appendNew", status: "failed", error: expect.stringContaining("ERROR") as string },
    ],
  });
});

test("a function without cases fails", async () => {
  edit("packages/raft/test/figure-2/index.ts", "enterTerm: TERM_CASES", "enterTerm: []");
  const { exitCode, output } = await exercises("enterTerm");
  expect(output).toContain("expected cases for enterTerm");
  expect(exitCode).toBe(1);
});

test.each<[FunctionName, string, string, string]>([
  ["handleRequestVote", ', "longer-log"', "", "refuses with the reason undefined"],
  ["handleRequestVote", "(message)) return", "(message))", "replies 2 times: it refuses"],
  [
    "handleRejection",
    "commonIndex + 1",
    "Math.max(commonIndex, core.commitIndex) + 1",
    "never stores",
  ],
  ["appendNew", "append(entry)", "append({ index, term })", "without its command"],
  ["followCommit", ", lastNewIndex)", ", core.log.lastIndex)", "commitIndex is 3"],
  ["handleSuccess", "index <=", "index ===", "matchIndex is 4"],
  ["enterTerm", "term === core.term", "false", "currentTerm 4 and votedFor null"],
])("%s fails if %j becomes %j", async (name, from, to, actual) => {
  const solution = readVersion(name, "solution");
  edit(PATHS[name], solution, solution.replace(from, to));
  expect((await exercises(name)).output.split("Actual:")[1]).toContain(actual);
});

test("a copy from before an exercise existed is graded without it", async () => {
  edit(PATHS.followCommit, /followCommit/gu, "inlined");
  expect(await exercises("--restore", "all")).toMatchObject({ exitCode: 0 });
  const { exitCode, output } = await exercises();
  expect(output).toContain("followCommit       not in this copy");
  expect(exitCode).toBe(0);
  expect(await exercises("followCommit")).toMatchObject({ exitCode: 1 });
});

test("a solved exercise counts as an edit of the core, even if Git reports none", async () => {
  const solutions = "tools/exercises/solutions";
  cpSync(join(ROOT, solutions), join(root, solutions), { recursive: true });
  edit(PATHS.enterTerm, /\n/gu, "\r\n");
  expect(isCoreEdited(root)).toBe(false);
  await write("enterTerm", "mine();");
  expect(isCoreEdited(root)).toBe(true);
});

test.each([
  ["an exception", "entries[9].index;", /Actual: +The code throws TypeError/u],
  ["an endless loop", "for (;;);", /Actual: .*endless loop/u],
  ["the end of the process", "process.exit(0);", /Actual: +The process ends/u],
  ["a syntax error", "if (", /follower\.ts:\d+:\d+: ERROR/u],
])("%s is reported as a failure", async (_, body, report) => {
  await write("appendNew", body);
  const { exitCode, output } = await exercises("appendNew");
  expect(output).toMatch(report);
  expect(exitCode).toBe(1);
});

test.each([
  ["unindented braces", "if (mine) {\n}\nif (mine) {\n  }\n"],
  ["a missing brace", "if (mine) {"],
  ["an extra brace", "}\nmine();"],
])("--restore saves a body with %s, and recreates the original file", async (_, body) => {
  for (const name of NAMES) {
    await write(name, body);
    expect((await exercises("--restore", name)).output).toContain(`${name}-1.txt`);
    expect(read(`.exercises/${name}-1.txt`)).toContain(body);
    expect(read(PATHS[name])).toBe(readSource(PATHS[name]));
  }
});

test("repeated starts and restores keep every version, and the file's other exercise", async () => {
  await write("logMatches", "return other;");
  await write("isUpToDate", "return first;");
  await write("isUpToDate", "return second;");
  for (const option of ["--restore", "--start", "--restore"]) await exercises(option, "isUpToDate");
  expect(readdirSync(join(root, ".exercises")).map((file) => read(`.exercises/${file}`))).toEqual([
    expect.stringContaining("return first;"),
    expect.stringContaining("return second;"),
  ]);
  expect(read(PATHS.logMatches)).toContain("return other;");
});

test("--restore changes nothing if the student's version cannot be saved", async () => {
  await write("appendNew", "mine();");
  writeFileSync(join(root, ".exercises"), "");
  expect(await exercises("--restore", "appendNew")).toMatchObject({ exitCode: 1 });
  expect(read(PATHS.appendNew)).toContain("mine();");
});

test.each([
  [["isUptodate"], 'got "isUptodate"'],
  [["--start"], "got none"],
  [["--restore", "all", "--json"], "omit one of them"],
  [["--start", "appendNew", "--restore", "logMatches"], "omit one of them"],
])("the arguments %j are refused", (args, message) => {
  expect(() => readOptions(args)).toThrow(message);
});
