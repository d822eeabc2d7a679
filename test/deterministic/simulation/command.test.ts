/** `pnpm simulate` as a person meets it when a seed fails: a core with a classic bug is found out. */
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { PROMISES } from "@raftarium/checker";
import type { Invariant } from "@raftarium/checker";
import { beforeAll, describe, expect, test } from "vitest";

const PROGRAM = fileURLToPath(new URL("../../../apps/simulate/src/main.ts", import.meta.url));
const SABOTAGE = new URL("sabotage.ts", import.meta.url).href;
const SEEDS = 100;

interface Ended {
  readonly exitCode: number | null;
  readonly output: string;
}

/** @param bug how the name of a mutant begins; "": the production code. */
function run(bug: string, args: string): Ended {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [...(bug === "" ? [] : ["--import", SABOTAGE]), PROGRAM, ...args.split(" ")],
    { encoding: "utf8", env: { ...process.env, RAFTARIUM_BUG: bug } },
  );
  // How far it is says nothing here, and comes or not as the machine has time.
  const said = stderr.replaceAll(/^\d+ of \d+ seeds, .+\n?/gm, "");
  return { exitCode: status, output: stdout + said };
}

/** A line of what is done to the cluster: when, and what. */
const FAULT = /(\d+\.\d{6}) {2}(.+?)(?:, until \d+\.\d{6})?$/;

/** The groups of the only or first match; there must be one. */
function found(text: string, pattern: RegExp): readonly string[] {
  const match = pattern.exec(text);
  if (match === null) throw new Error(`expected ${String(pattern)} in\n${text}`);
  return match.slice(1);
}

/** The end of a story says the promise, in its own words, and the same as the line on top. */
function expectBroken(story: string, invariant: string, explanation: string): void {
  const [atSeconds = ""] = found(story, /^BROKEN at (\d+\.\d{6}) s: /m);
  const sentence = `${explanation.charAt(0).toUpperCase()}${explanation.slice(1)}`;
  expect(story.slice(story.indexOf("BROKEN")).trimEnd().split("\n")).toEqual([
    `BROKEN at ${atSeconds} s: ${invariant}.`,
    `The promise:   ${PROMISES[invariant as Invariant]}`,
    expect.stringMatching(/^What happened: /),
  ]);
  expect(story).toContain(`What happened: ${sentence}`);
  // It happened before everybody's eyes.
  expect(story).toContain(`${atSeconds}  WORLD   ${invariant}: ${explanation}`);
}

describe("a core that votes without looking at the candidate's log", () => {
  const BUG = "votes are given without looking";
  let ended: Ended;
  let seed: string;
  let replay: string;

  beforeAll(() => {
    ended = run(BUG, `--seeds ${SEEDS} --nodes 3 --seconds 4 --jobs 2 --explain`);
    const failed = [...ended.output.matchAll(/^seed (\d+) breaks /gm)].map(([, each]) => each!);
    seed = failed.toSorted((left, right) => Number(left) - Number(right))[0] ?? "none";
    replay = `--seed ${seed} --nodes 3 --seconds 4 --explain`;
  }, 60_000);

  test("fails: each seed with its promise, the moment, and what replays it", () => {
    expect(ended.exitCode).toBe(1);
    const printed = ended.output.match(
      /^seed \d+ breaks .+ at \d+\.\d{6} s: .+\n {2}replay: .+$/gm,
    );
    expect(ended.output).toContain(`  replay: pnpm simulate ${replay}\n`);
    const [run_, failed, seeds = ""] = found(
      ended.output,
      new RegExp(`^seeds 1 to ${SEEDS}: (\\d+) run, (\\d+) failed: (.+)$`, "m"),
    );
    expect(run_).toBe(String(SEEDS));
    expect(printed).toHaveLength(Math.min(Number(failed), 5));
    expect(seeds.split(", ")).toContain(seed);
  });

  test("prints the first one, made small: only what it needs, who did what, and who stood where", () => {
    const [left = "", before] = found(
      ended.output,
      new RegExp(
        `^seed ${seed} made smaller in \\d+ runs: it needs (\\d+) of its (\\d+) faults`,
        "m",
      ),
    );
    expect(Number(left)).toBeLessThan(Number(before));
    const story = ended.output.slice(ended.output.indexOf(`\nSeed ${seed}, 4 s, with nothing`));
    const [invariant = "", explanation = ""] = found(story, /WORLD {3}(.+?): (.+)\n\nnode 1: /);
    expectBroken(story, invariant, explanation);
    const [list = ""] = found(story, /\nWhat is done to the cluster:\n([^]+?)\n\n/);
    const faults = list.split("\n").map((line) => found(line, FAULT));
    expect(faults).toHaveLength(Number(left));
    const [begins = ""] = found(story, /^ +(\d+\.\d{6}) {2}(?:WORLD|node \d) /m);
    const later = faults.filter(([moment]) => Number(moment) >= Number(begins));
    expect(later.length).toBeGreaterThan(0);
    for (const [moment, what] of later) expect(story).toContain(`${moment}  WORLD   ${what}\n`);
    expect(story).toMatch(/———— node \d leads term \d+ ————/);
    expect(story).toMatch(/ {2}node \d {2}voted for node \d in term \d+\n/);
    for (const nodeId of [1, 2, 3]) {
      expect(story).toMatch(
        new RegExp(`^node ${nodeId}: (crashed; it was )?[a-z-]+ of term \\d+, log up to \\d+`, "m"),
      );
    }
  });

  test("fails again when it is replayed; --whole leaves it as it is", () => {
    const [line = "", invariant = "", explanation = ""] = found(
      ended.output,
      new RegExp(`^(seed ${seed} breaks (.+?) at .+? s: (.+))$`, "m"),
    );
    const whole = run(BUG, `${replay} --whole`);
    expect(whole.exitCode).toBe(1);
    expect(whole.output).toContain(`${line}\n`);
    expect(whole.output).not.toContain("made smaller");
    expect(whole.output).toContain(`\nSeed ${seed}, 4 s\n`);
    expect(whole.output).toContain("What may be done to the cluster: ");
    expectBroken(whole.output.slice(whole.output.indexOf("\nSeed ")), invariant, explanation);
  });

  test("says the same as JSON", () => {
    const json = run(BUG, `${replay} --json`);
    expect(json.exitCode).toBe(1);
    const printed = JSON.parse(json.output) as {
      failed: number;
      failures: { replay: string; invariant: string }[];
      smallest: { faults: unknown[]; isSmallest: boolean };
      story: string[];
    };
    expect(printed.failed).toBe(1);
    expect(printed.failures[0]).toMatchObject({
      seed: Number(seed),
      nodeCount: 3,
      replay: `pnpm simulate ${replay}`,
    });
    const [left = ""] = found(ended.output, /it needs (\d+) of its/);
    expect(printed.smallest.faults).toHaveLength(Number(left));
    expect(ended.output).toContain(printed.story.join("\n"));
  });

  test("without a story the list of what it needs is printed", () => {
    const { output } = run(BUG, replay.replace(" --explain", ""));
    expect(output).toMatch(/made smaller in .*\n(.*\n)?\nWhat is done to the cluster:\n {2,}\d/);
    expect(output).not.toContain("The promise:");
  });
});

test("the production code breaks nothing, and that is printed, too", () => {
  const { exitCode, output } = run("", "--seed 5 --nodes 3 --seconds 4 --explain");
  expect(exitCode).toBe(0);
  expect(output).toContain("seeds 5 to 5: 1 run, 0 failed\n");
  expect(output).toMatch(/^ {2}trace [0-9a-f]{16}$/m);
  expect(output).toMatch(/\nNo promise was broken in \d+\.\d{6} s of simulated time\.\n/);
  expect(output).not.toContain("BROKEN");
});
