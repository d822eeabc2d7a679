/**
 * Tests that the checker finds each injectable bug in examples/your-own-raft and reports no false
 * positives.
 */
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createReader, mainFinding, type Finding } from "@raftarium/see";
import { beforeAll, beforeEach, describe, expect, test } from "vitest";
import { skipIfMissing } from "../../support/requirements.ts";
import { expectLayoutsOfCorrectRuns } from "./layouts.ts";

const root = join(import.meta.dirname, "../../..");
const example = join(root, "examples/your-own-raft");
/** The Go minor version that the example's go.mod requires. */
const GO_MINOR_MIN = 27;
const { stdout: goVersion } = spawnSync("go", ["version"], { encoding: "utf8" });
const hasGo = Number(/go1\.(\d+)/.exec(goVersion ?? "")?.[1] ?? 0) >= GO_MINOR_MIN;
/** The rarest bug shows in one of six runs, so this many runs miss it with a probability of 1e-8. */
const RUN_COUNT = 100;

interface Program {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/**
 * Runs the program until a finished run has a violation. If none has, returns the first finding that
 * remains at the end of the output, or null.
 */
async function firstFinding({ command, args, env }: Program): Promise<Finding | null> {
  const child = spawn(command, args, {
    env: { ...process.env, ...env },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const reader = createReader();
  const findings = () => reader.runs().flatMap((run) => (run.isOver && mainFinding(run)) || []);
  for await (const text of child.stdout.setEncoding("utf8")) {
    reader.read(text as string);
    // A liveness problem is withdrawn when its test passes, and Go prints the outcomes last.
    const violation = findings().find(({ kind }) => kind === "promise");
    if (violation !== undefined) {
      child.kill();
      return violation;
    }
  }
  reader.end();
  expect(reader.runs().length).toBeGreaterThanOrEqual(RUN_COUNT);
  return findings()[0] ?? null;
}

/** Each injectable bug, with the diagnostic hint that its finding must contain. */
const BUGS = Object.entries({
  "votes-blindly": /^Does RequestVote compare the candidate's log/,
  "votes-twice": /^Does RequestVote check votedFor/,
  "forgets-vote": /on stable storage/,
  "commits-earlier-term": /^Does the leader commit an entry of an earlier term/,
  "cuts-log": /^Does AppendEntries truncate the log although its entries are already present/,
  "ignores-previous-term": /^Does AppendEntries compare the term at prevLogIndex/,
  "counts-itself-twice": /^How does the leader count/,
  "commits-unmatched": /^How far does a follower advance commitIndex/,
});

test.each(["go", "ts"])("the example's see.%s is identical to the shipped helper", (extension) => {
  const folder = extension === "go" ? "go" : "typescript";
  expect(readFileSync(join(example, folder, `see.${extension}`), "utf8")).toBe(
    readFileSync(join(root, `apps/see/helpers/see.${extension}`), "utf8"),
  );
});

describe("in TypeScript", () => {
  const program = join(example, "typescript/run.ts");
  const runs = (count: number, ...options: string[]): Program => ({
    command: process.execPath,
    args: [program, "--runs", `${count}`, ...options],
  });

  test("the checker reports nothing for the correct TypeScript implementation", async () => {
    expect(await firstFinding(runs(RUN_COUNT))).toBeNull();
  });

  test.each(BUGS)(
    "the checker finds the bug %s in the TypeScript implementation and suggests its cause",
    async (bug, cause) => {
      expect((await firstFinding(runs(RUN_COUNT, "--bug", bug)))?.cause).toMatch(cause);
    },
  );
});

describe("in Go", () => {
  const missing = hasGo ? undefined : `Go 1.${GO_MINOR_MIN} or newer is not installed`;
  beforeEach((context) => skipIfMissing(context, missing));

  let directory = "";
  beforeAll(() => {
    if (!hasGo) return;
    directory = mkdtempSync(join(tmpdir(), "raftarium-go-"));
    const { status } = spawnSync("go", ["test", "-c", "-o", join(directory, "raft"), "."], {
      cwd: join(example, "go"),
      stdio: "inherit",
    });
    expect(status).toBe(0);
  });
  const runs = (count: number, bug: string): Program => ({
    command: join(directory, "raft"),
    args: ["-test.v"],
    env: { RUNS: `${count}`, BUG: bug },
  });

  test("the checker reports nothing for the correct Go implementation", async () => {
    expect(await firstFinding(runs(RUN_COUNT, ""))).toBeNull();
  });

  test("the correct Go implementation has no violation in any layout of its files", () => {
    const { command, args, env } = runs(5, "");
    const { stdout } = spawnSync(command, args, { env, encoding: "utf8", maxBuffer: 2 ** 26 });
    expectLayoutsOfCorrectRuns(stdout, 5);
  });

  test.each(BUGS)(
    "the checker finds the bug %s in the Go implementation and suggests its cause",
    async (bug, cause) => {
      expect((await firstFinding(runs(RUN_COUNT, bug)))?.cause).toMatch(cause);
    },
  );
});
