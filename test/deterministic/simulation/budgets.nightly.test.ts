/**
 * Tests that `pnpm simulate` terminates even if the simulated code does not. Also tests
 * `pnpm mutants --ordinary`.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Bug } from "../../../tools/mutants/mutant.ts";
import { simulateWithOverlay } from "../../../tools/mutants/ordinary.ts";
import { overlayOf } from "../../../tools/mutants/patches.ts";

const MUTANTS_MAIN = join(import.meta.dirname, "../../../tools/mutants/main.ts");
const SIMULATE_MAIN = join(import.meta.dirname, "../../../apps/simulate/src/main.ts");

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "budgets-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Returns a bug that runs `code` whenever a node is created. */
function onStart(bug: string, code: string): Bug {
  const from = "  const { snapshot } = ports.storage.recovered;";
  return { bug, packageName: "node", patches: [{ file: "raft-node.ts", from, to: code + from }] };
}

const run = (bug: Bug, args: string) => simulateWithOverlay(overlayOf(bug), args.split(" "));

test("the watchdog stops each seed that is stuck in an infinite loop, and the campaign continues", () => {
  const args = "--seeds 2 --jobs 1 --watchdog 1 --explain";
  const { status, stdout, stderr } = run(onStart("loop", "for (;;);"), args);
  expect(stdout).toMatch(
    /^seed 2 exceeds its budget of time: .* 1 s, .*\n {2}replay: .*--seed 2 /m,
  );
  expect(stdout).toContain("seeds 1 to 2: 2 run, 2 failed: 1, 2\n  2 over budget: 1, 2\n");
  expect(stderr).toContain("seed 1 has no trace or recording, because it does not end");
  expect(status).toBe(1);
});

test("a seed that schedules tasks without end exceeds its budget of events", () => {
  const flood = onStart("flood", "const again = () => ports.scheduler.defer(again); again();");
  const { status, stdout } = run(flood, "--seeds 5 --jobs 1 --seconds 1 --bail --json");
  expect(JSON.parse(stdout)).toMatchObject({
    seeds: 1,
    failed: 1,
    failures: [],
    overBudget: [
      { seed: 1, budget: "events", explanation: expect.stringContaining("550000") as string },
    ],
  });
  expect(status).toBe(1);
});

test("--minutes ends a campaign without --seeds, and reports the range that ran", () => {
  const args = "--seed 7 --minutes 0.00001 --jobs 2 --seconds 1 --json";
  const { status, stdout } = simulateWithOverlay(new Map(), args.split(" "));
  expect(JSON.parse(stdout)).toMatchObject({ seeds: 2, run: { firstSeed: 7, seedCount: 2 } });
  expect(status).toBe(0);
});

/** Runs one short seed of a counter whose module begins with `code`. */
function runModule(code: string, ...args: string[]) {
  const file = join(createDirectory(), "counter.ts");
  writeFileSync(
    file,
    `import { defineStateMachine } from "raftarium/server";
    ${code}
    export default defineStateMachine({
      name: "counter",
      initial: () => ({ total: 0 }),
      apply: (state, step: number) => (state.total += step),
      generateCommand: () => 1,
    });`,
  );
  const all = [SIMULATE_MAIN, "--state-machine", file, "--seed", "1", "--seconds", "1", ...args];
  return spawnSync(process.execPath, all, { encoding: "utf8", timeout: 60_000 });
}

test("a campaign ends although the user's module leaves a timer running", () => {
  expect(runModule("setInterval(() => {}, 1000);").status).toBe(0);
});

test("the watchdog stops a user's module that loops while it is loaded", () => {
  const { status, stderr } = runModule("for (;;);", "--watchdog", "1");
  expect(stderr).toMatch(/^--state-machine: cannot load and try .*counter\.ts: .* within 1 s/);
  expect(status).toBe(64);
});

test("a sequence that the watchdog stops makes the campaign incomplete", () => {
  const { status, stderr } =
    runModule(`export const generateCommandFromState = ({ total }) => (total === 41 ? -100 : 1);
    export function invariant({ total }) { while (total < 0); }`);
  expect(stderr).toContain(
    "the sequence of seed 1 is unfinished: the run did not end within 10 s, and reached command 42, `-100`;",
  );
  expect(status).toBe(66);
});

test("mutants --ordinary reports which bugs of a file are found", () => {
  const file = join(createDirectory(), "bugs.json");
  const bugs = [onStart("throws", "throw new Error();"), onStart("harmless", "")];
  writeFileSync(file, JSON.stringify(bugs));
  const args = [MUTANTS_MAIN, "--ordinary", "--bugs", file, "--seeds", "1"];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toMatch(/^\| throws \| 1 \| no unexpected exception \| \d+\.\d \|$/m);
  expect(stdout).toContain("| harmless | none of 1 |");
  expect(stdout).toContain("1 of 2 found (50.0 %) by seeds 1 to 1");
  expect(status).toBe(1);
});
