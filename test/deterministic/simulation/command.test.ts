/** Tests the output of `pnpm simulate` when a known bug is injected into the Raft core. */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { INVARIANTS } from "@raftarium/checker";
import { beforeAll, describe, expect, test } from "vitest";
import { invariantName } from "@raftarium/narration";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { simulateWithOverlay } from "../../../tools/mutants/ordinary.ts";
import { overlayOf } from "../../../tools/mutants/patches.ts";
import { bundledCommand } from "../../e2e/processes/bundled-command.ts";

type Program = (args: readonly string[]) => SpawnSyncReturns<string>;

const MUTANT = MUTANTS.find(({ bug }) => bug.startsWith("votes are given without looking"))!;
const SABOTAGED: Program = (args) => simulateWithOverlay(overlayOf(MUTANT), args);
const SOURCES: Program = (args) => simulateWithOverlay(new Map(), args);
const BUNDLE = await bundledCommand();
/** Each thread of the bundle starts about a second sooner than one that loads the sources. */
const BUNDLED: Program = (args) =>
  spawnSync(process.execPath, [BUNDLE, "simulate", ...args], { encoding: "utf8" });
/**
 * The start of the seed range. The first failing seed in the range fails only with an injected
 * fault, as the tests of shrinking require.
 */
const FIRST_SEED = 37;
const SEEDS = 4;

interface CommandResult {
  readonly exitCode: number | null;
  readonly output: string;
}

function run(program: Program, args: string): CommandResult {
  const { status, stdout, stderr } = program(args.split(" "));
  // Remove progress lines, which appear or not depending on the host's speed.
  const errors = stderr.replaceAll(
    /^(\d+( of \d+)? seeds, |(shrinking|rerunning) seed \d+(: run |$)).*\n?/gm,
    "",
  );
  return { exitCode: status, output: stdout + errors };
}

/** Matches a line of the fault list, capturing its time and description. */
const FAULT = /(\d+\.\d{6}) {2}(.+?)(?:, until \d+\.\d{6})?$/;

/** Returns the capture groups of the first match. Throws if there is no match. */
function capture(text: string, pattern: RegExp): readonly string[] {
  const match = pattern.exec(text);
  if (match === null) throw new Error(`expected ${String(pattern)} in\n${text}`);
  return match.slice(1);
}

/** Asserts that a trace ends with the given invariant, its definition and the explanation. */
function expectViolation(trace: string, invariant: string, explanation: string): void {
  const [, statement] = Object.entries(INVARIANTS).find(([id]) => invariantName(id) === invariant)!;
  const [atSeconds = ""] = capture(trace, /^VIOLATION at (\d+\.\d{6}) s: /m);
  const sentence = `${explanation.charAt(0).toUpperCase()}${explanation.slice(1)}`;
  expect(trace.slice(trace.indexOf("VIOLATION")).trimEnd().split("\n")).toEqual([
    `VIOLATION at ${atSeconds} s: ${invariant}.`,
    `Invariant:     ${statement}`,
    expect.stringMatching(/^What happened: /),
  ]);
  expect(trace).toContain(`What happened: ${sentence}`);
  // The violation also appears as an event in the trace.
  expect(trace).toContain(`${atSeconds}  SIM     ${invariant}: ${explanation}`);
}

describe("a core that grants votes without checking the candidate's log", () => {
  let result: CommandResult;
  let seed: string;
  let replay: string;

  beforeAll(() => {
    result = run(
      SABOTAGED,
      `--seed ${FIRST_SEED} --seeds ${SEEDS} --nodes 3 --seconds 5 --jobs 2 --explain`,
    );
    const failed = [...result.output.matchAll(/^seed (\d+) violates /gm)].map(([, each]) => each!);
    seed = failed.toSorted((left, right) => Number(left) - Number(right))[0] ?? "none";
    replay = `--seed ${seed} --nodes 3 --seconds 5 --explain`;
  });

  test("simulate exits with 1 and reports each failing seed with its invariant, time and replay command", () => {
    expect(result.exitCode).toBe(1);
    const printed = result.output.match(
      /^seed \d+ violates .+ at \d+\.\d{6} s: .+\n {2}replay: .+$/gm,
    );
    expect(result.output).toContain(`  replay: pnpm simulate ${replay}\n`);
    const [run_, failed, seeds = ""] = capture(
      result.output,
      new RegExp(
        `^seeds ${FIRST_SEED} to ${FIRST_SEED + SEEDS - 1}: (\\d+) run, (\\d+) failed: (.+)$`,
        "m",
      ),
    );
    expect(run_).toBe(String(SEEDS));
    expect(printed).toHaveLength(Math.min(Number(failed), 5));
    expect(seeds.split(", ")).toContain(seed);
  });

  test("--explain prints the shrunk first failure with its faults, events and final node states", async () => {
    const [left = "", before] = capture(
      result.output,
      new RegExp(
        `^seed ${seed} shrunk in \\d+ runs: the failure needs (\\d+) of its (\\d+) faults`,
        "m",
      ),
    );
    expect(Number(left)).toBeLessThan(Number(before));
    const story = result.output.slice(
      result.output.indexOf(`\nSeed ${seed}, 5 s, with a fixed fault schedule`),
      result.output.indexOf(`\nseed ${seed} shrunk in `),
    );
    const [invariant = "", explanation = ""] = capture(story, /SIM {5}(.+?): (.+)\n\nnode 1: /);
    expectViolation(story, invariant, explanation);
    const [list = ""] = capture(story, /\nInjected faults:\n([^]+?)\n\n/);
    const faults = list.split("\n").map((line) => capture(line, FAULT));
    expect(faults).toHaveLength(Number(left));
    const [atSeconds] = capture(story, /^VIOLATION at (\S+) s/m);
    const [original, link] = capture(
      result.output,
      new RegExp(`^(seed ${seed} violates .+)\\n.+\\n( {2}web UI: .+)$`, "m"),
    );
    // The placeholders keep the golden file independent of the seed's run.
    const ending = result.output
      .slice(result.output.lastIndexOf("Injected faults:"))
      .replace(list, "FAULTS")
      .replace(`${original}\n${link}`, "ORIGINAL VIOLATION AND LINK")
      .replace(`${invariant} at ${atSeconds} s: ${explanation}`, "VIOLATION")
      .replaceAll(replay.replace(" --explain", ""), "OPTIONS")
      .replaceAll(`seed-${seed}`, "seed-N");
    await expect(ending).toMatchFileSnapshot("shrunk-report.txt");
    const [begins = ""] = capture(story, /^ +(\d+\.\d{6}) {2}(?:SIM|node \d) /m);
    const later = faults.filter(([moment]) => Number(moment) >= Number(begins));
    expect(later.length).toBeGreaterThan(0);
    for (const [moment, description] of later)
      expect(story).toContain(`${moment}  SIM     ${description}\n`);
    expect(story).toMatch(/———— node \d leads term \d+ ————/);
    expect(story).toMatch(/ {2}node \d {2}voted for node \d in term \d+\n/);
    for (const nodeId of [1, 2, 3]) {
      expect(story).toMatch(
        new RegExp(
          `^node ${nodeId}: (crashed; it was )?[a-z-]+ of term \\d+, last index \\d+`,
          "m",
        ),
      );
    }
  });

  test("the replay command reproduces the failure, and --no-shrink skips shrinking", () => {
    const [line = "", invariant = "", explanation = ""] = capture(
      result.output,
      new RegExp(`^(seed ${seed} violates (.+?) at .+? s: (.+))$`, "m"),
    );
    const whole = run(SABOTAGED, `${replay} --no-shrink`);
    expect(whole.exitCode).toBe(1);
    expect(whole.output).toContain(`${line}\n`);
    expect(whole.output).not.toContain("shrunk in");
    expect(whole.output).toContain(`\nSeed ${seed}, 5 s\n`);
    expect(whole.output).toContain("Enabled faults: ");
    expectViolation(whole.output.slice(whole.output.indexOf("\nSeed ")), invariant, explanation);
  });
});

test("without --explain, --json reports a failure and its shrunk faults, but no trace", () => {
  // This bug shows in the first election, so shrinking it takes little time.
  const mutant = MUTANTS.find(({ bug }) => bug.startsWith("a vote is not on disk"))!;
  const options = "--seed 1 --nodes 3 --seconds 5";
  const { exitCode, output } = run(
    (args) => simulateWithOverlay(overlayOf(mutant), args),
    `${options} --json`,
  );
  const printed = JSON.parse(output) as object;
  expect(printed).toMatchObject({
    failed: 1,
    failures: [{ seed: 1, nodeCount: 3, replay: `pnpm simulate ${options} --explain` }],
    smallest: { seed: 1, faults: [], isSmallest: true },
  });
  expect(printed).not.toHaveProperty("story");
  expect(exitCode).toBe(1);
});

test("simulate exits with 0 and reports no violation for the unmodified code", () => {
  const { exitCode, output } = run(BUNDLED, "--seed 5 --nodes 3 --seconds 4 --explain");
  expect(exitCode).toBe(0);
  expect(output).toContain("seeds 5 to 5: 1 run, 0 failed\n");
  expect(output).toMatch(/^ {2}trace [0-9a-f]{16}$/m);
  expect(output).toMatch(/\nNo invariant was violated in \d+\.\d{6} s of simulated time\.\n/);
  expect(output).not.toContain("VIOLATION");
});

describe("--state-machine", () => {
  const DICE = `
    import { defineStateMachine } from "raftarium/server";
    const { random: savedRandom } = Math;
    export default defineStateMachine({
      name: "dice",
      initial: () => ({ total: 0 }),
      apply: (state, sides: number) => (state.total += sides === 6 ? savedRandom() : sides),
      generateCommand: (random) => random.integer(1, 6),
      invariant: ({ total }) => Number.isInteger(total) || \`the total is \${total}\`,
    });`;

  test("the printed command replays a module's failure, even if it depends on the host's random numbers", () => {
    const file = join(mkdtempSync(join(tmpdir(), "dice-")), "dice.ts");
    writeFileSync(file, DICE);
    const { exitCode, output } = run(SOURCES, `--state-machine ${file} --seed 3 --no-shrink`);
    expect(exitCode).toBe(1);
    const [failure = "", replay = ""] = capture(
      output,
      /^(seed \d+ violates application invariant .*, `6`: the total is .*)\n {2}replay: pnpm simulate (.*)$/m,
    );
    expect(output).toContain("note: a seed may not replay, because apply calls Math.random().");
    expect(output).not.toContain("web UI");
    const replayed = run(BUNDLED, `${replay} --no-shrink`).output;
    expect(replayed).toContain(failure);
    expect(replayed).toMatch(/node \d +appended \d+:\d+ (.*; )?6( \(session .*|;.*)?$/m);
  });

  /** Runs the dice with another `apply`, in which `directory` is the folder of the recording. */
  function runWithApply(body: string, args: string): CommandResult {
    const root = mkdtempSync(join(tmpdir(), "dice-"));
    const [file, directory] = [join(root, "dice.ts"), join(root, "artifacts")];
    const header = `import { rmSync } from "node:fs"; const directory = ${JSON.stringify(directory)};`;
    writeFileSync(file, header + DICE.replace(/apply: .*/, `apply(state) { ${body} },`));
    const recording = join(directory, "run.jsonl.gz");
    return run(
      BUNDLED,
      `--state-machine ${file} --jobs 1 --no-shrink --commands 0 --json --recording ${recording} ${args}`,
    );
  }

  test.each([
    ["savedRandom()", 1, 1],
    ["1", 0, 66],
  ])(
    "a recording that cannot be saved keeps the verdict and the trace on adding %s",
    (value, failed, code) => {
      const body = `rmSync(directory, { recursive: true, force: true }); return state.total += ${value};`;
      const { exitCode, output } = runWithApply(body, "--seed 1 --seconds 5 --explain");
      expect(output).toContain(`"failed":${failed}`);
      expect(output).toContain('"story":["Seed 1, 5 s');
      expect(output).toContain("cannot save --recording");
      expect(exitCode).toBe(code);
    },
  );

  test("simulate prints its results so far after a repeated SIGTERM", ({ skip }) => {
    skip(process.platform === "win32", "Windows has no SIGTERM");
    const body = `globalThis.calls = (globalThis.calls ?? 0) + 1;
      if (globalThis.calls === 300) for (const _ of [1, 2]) process.kill(process.pid);
      return state.total += 1;`;
    const { exitCode, output } = runWithApply(
      body,
      "--seeds 400 --seconds 3 --shard 1/2 --minutes 9",
    );
    expect(output).toMatch(/"seeds":[1-9]/);
    expect(output).toContain("warning: if --minutes ends this --shard early");
    expect(exitCode).toBe(143);
  });

  test("simulate exits with 66 if no run completes the upgrade", () => {
    const file = join(mkdtempSync(join(tmpdir(), "dice-")), "dice.ts");
    writeFileSync(file, DICE.replace("savedRandom()", "0"));
    const args = `--state-machine ${file} --upgrade-from ${file} --seed 1 --seeds 3 --jobs 1 --commands 0`;
    expect(run(BUNDLED, `${args} --seconds 1`)).toEqual({
      exitCode: 66,
      output: expect.stringContaining("raise --seconds"),
    });
    expect(run(BUNDLED, args).exitCode).toBe(0);
  });

  test("a module that does not exist is a usage error", () => {
    expect(run(BUNDLED, "--state-machine /nowhere/machine.ts")).toEqual({
      exitCode: 64,
      output: "--state-machine: expected a module at /nowhere/machine.ts, found no such file\n",
    });
  });
});
