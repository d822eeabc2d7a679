/** Tests how `pnpm simulate --state-machine` reports sequences, and isolates them from clusters. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { mergeFiles } from "../../../apps/simulate/src/merge.ts";

const PROGRAM = join(import.meta.dirname, "../../../apps/simulate/src/main.ts");
const SHORT_RUNS = "--seconds 1 --nodes 1 --jobs 1";

let directory: string;
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), "sequences-"))));
afterEach(() => rmSync(directory, { recursive: true }));

/** Writes a machine that counts commands. `members` override those of its definition. */
function writeMachine(members: string, header = ""): void {
  writeFileSync(
    join(directory, "machine.mjs"),
    `import { defineStateMachine } from "raftarium/server";
    ${header}
    export default defineStateMachine({
      name: "count",
      initial: () => ({ count: 0 }),
      apply: (state) => (state.count += 1),
      generateCommand: () => 0,
      ${members}
    });`,
  );
}

function run(flags: string, env: NodeJS.ProcessEnv = {}) {
  const args = [PROGRAM, "--state-machine", "machine.mjs", ...flags.split(" ")];
  return spawnSync(process.execPath, args, {
    cwd: directory,
    encoding: "utf8",
    env: { ...process.env, ...env },
  });
}

test("a shard's failing sequence is reduced, and merging it ends with the same commands", () => {
  writeMachine(`
    apply: (state, roll) => (state.count += roll === 20 ? 1 : 0),
    generateCommandFromState: (state, random) => random.integer(1, 20),
    invariant: ({ count }) => count < 2 || "two twenties",`);
  const part = run(`${SHORT_RUNS} --seeds 2 --shard 2/2 --commands 500 --json`);
  const { smallest } = JSON.parse(part.stdout) as { smallest: { commands: { index: number }[] } };
  expect(smallest).toMatchObject({
    seed: 2,
    isSmallest: true,
    faults: [],
    commands: [
      { command: 20, result: "1" },
      { command: 20, result: "2" },
    ],
  });
  writeFileSync(join(directory, "part.json"), part.stdout);
  const merged = run("--merge part.json");
  const [first, second] = smallest.commands.map(({ index }) => index);
  expect(merged.stdout.replaceAll(/ +/g, " ").split("\n").slice(-10, -1)).toEqual([
    " # index command result",
    ` 1 ${first} 20 1`,
    ` 2 ${second} 20 2`,
    "",
    " state before command 2 after command 2",
    " count 1 2",
    "",
    `This sequence violates application invariant: the invariant fails after command 2 (index ${second}), \`20\`: two twenties`,
    " replay: pnpm simulate --state-machine machine.mjs --commands 500 --seed 2 --nodes 1 --seconds 1 --explain",
  ]);
  const totals = mergeFiles([join(directory, "part.json")]).summary.sequences;
  expect(totals.finished).toBe(1);
  expect([part.status, merged.status]).toEqual([1, 1]);
});

test("a difference from plain JavaScript fails a shard and its merge, and explains a failure", () => {
  const header = 'import { types } from "node:util";';
  const apply = "apply: (state) => (state.count = types.isProxy(state) ? 1 : 2),";
  const text =
    "differs from plain JavaScript: after command 1, `0`, state.count is 1 on a node, but 2";
  writeMachine(apply, header);
  const part = run(`${SHORT_RUNS} --seeds 1 --shard 1/1 --commands 5 --json`);
  writeFileSync(join(directory, "part.json"), part.stdout);
  const merged = run("--merge part.json");
  expect(merged.stderr).toContain(text);
  expect(merged.stdout).toMatch(/differs from plain JavaScript in 1 sequence\.\n$/);
  expect([part.status, merged.status]).toEqual([1, 1]);
  writeMachine(`${apply} invariant: ({ count }) => count !== 1,`, header);
  expect(run(`${SHORT_RUNS} --seed 1`).stdout).toContain(text);
});

test("a failure that depends on a module-level variable is reduced on new instances of the module", () => {
  writeMachine(
    `apply: (state, roll) => (state.count += roll === 20 && !seen.has(roll) ? seen.add(roll).size : 0),
    generateCommandFromState: (state, random) => (++generated < 30 ? 1 : 20),
    invariant: ({ count }) => count === 0,`,
    "const seen = new Set(); let generated = 0;",
  );
  const { stdout, stderr } = run(`${SHORT_RUNS} --seed 1 --json`);
  expect(JSON.parse(stdout)).toMatchObject({
    smallest: { invariant: "application invariant", commands: [{ command: 20 }] },
  });
  expect(stderr).toContain("note: a seed may not replay, because apply gives different outcomes");
});

test("sequences share neither imports nor temporary files with the clusters, and leave no files", () => {
  writeFileSync(join(directory, "ids.mjs"), "export const ids = { next: 0 };");
  writeMachine(
    `generateCommand: () => (ids.next += 1),
    apply: (state, id) => (state.count = id),
    invariant: ({ count }) => count <= 1000,`,
    `import { mkdirSync } from "node:fs";
    import { tmpdir } from "node:os";
    import { ids } from "./ids.mjs";
    mkdirSync(tmpdir() + "/files-" + crypto.randomUUID());`,
  );
  const { status, stdout } = run(`${SHORT_RUNS} --seeds 2 --json`, { TMPDIR: directory });
  expect(JSON.parse(stdout)).toMatchObject({
    failed: 0,
    sequences: { finished: 2, commands: 2000 },
  });
  expect(readdirSync(directory).filter((name) => /^(files|raftarium)-/.test(name))).toEqual([]);
  expect(status).toBe(0);
});

test("a sequence that runs out of memory makes the campaign incomplete", () => {
  writeMachine(`apply: (state) => (state.count += 1) === 900 && "x".repeat(2 ** 30),`);
  const { status, stdout, stderr } = run(`${SHORT_RUNS} --seed 1`);
  expect(stderr).toContain("the sequence of seed 1 is unfinished: it ran out of memory");
  expect(stdout).toMatch(/No invariant was violated in 1 seed, but 1 sequence did not finish\.\n$/);
  expect(status).toBe(66);
});

test("a passing replay ends with the rejections of its sequence and the missing invariant", () => {
  writeMachine(`apply(state) { if (++state.count > 300) throw new Error("overflow"); },`);
  const { status, stdout } = run(`${SHORT_RUNS} --seed 1 --explain`);
  expect(stdout.split("\n").slice(-5, -1)).toEqual([
    expect.stringMatching(/^The state machine rejected 700 of 1\d{3} commands, most often with:$/),
    "  700  Error: overflow",
    'Not checked: the invariant, because the module has none; export a function named "invariant".',
    "No invariant was violated in 1 seed.",
  ]);
  expect(status).toBe(0);
});

test("--commands 0 runs no sequence, and its shard is merged", () => {
  writeMachine("");
  const report = JSON.parse(run(`${SHORT_RUNS} --seed 1 --commands 0 --json`).stdout) as {
    sequences: object;
  };
  expect(report.sequences).toMatchObject({ finished: 0, commands: 0, unfinished: [] });
  writeFileSync(join(directory, "part.json"), JSON.stringify(report));
  expect(run("--merge part.json").stdout).toMatch(
    /\nNot checked: .*\nNo invariant was violated in 1 seed\.\n$/,
  );
});

test("a reduced exception shows its line, the times that matter, and where to find long commands", () => {
  writeMachine(
    `apply, generateCommandFromState: () => "long".repeat(40),`,
    "const apply = (state, text, { timeMs }) => text && timeMs > (state.count ||= timeMs) && state.no.id;",
  );
  const { stdout } = run(`${SHORT_RUNS} --seed 1`);
  expect(stdout).toMatch(/# +index +time +command/);
  expect(stdout).toContain("With --json, smallest.commands has them in full.");
  expect(stdout).toMatch(
    /This sequence violates the invariant "no unexpected exception": .*\(at machine\.mjs:2\)/,
  );
});
