import { PROMISES } from "@raftarium/checker";
import { expect, test } from "vitest";
import { explain } from "./explain.ts";
import { describeFault } from "../base/describe-fault.ts";
import { shrink } from "./shrinking.ts";
import { simulate } from "../fuzz/simulation.ts";
import type { SimulationOptions } from "../fuzz/simulation.ts";
import { hasty } from "../testing/hasty.ts";

const OPTIONS = { nodeCount: 5, seconds: 4, sabotage: { wrapStorage: hasty } };

function failing(): SimulationOptions {
  let seed = 1;
  while (simulate({ ...OPTIONS, seed }).violation === null) seed += 1;
  return { ...OPTIONS, seed };
}

test(
  "the story of a failure: the world, what was done to it, who said what, which promise broke",
  { timeout: 120_000 },
  () => {
    const { options, result } = shrink(failing())!;
    const { invariant, explanation, nodeIds } = result.violation!;
    const story = explain(options);
    expect(story).toMatch(new RegExp(`^Seed ${options.seed}, 4 s, with nothing that it does not`));
    expect(story).toContain(`\n${options.nodeCount} nodes whose clocks tick every `);
    // Each fault is announced, and printed again at its moment.
    expect(options.schedule!.length).toBeGreaterThan(0);
    for (const fault of options.schedule!) {
      const moment = (fault.atUs / 1_000_000).toFixed(6);
      expect(story).toContain(`\n${moment.padStart(10)}  ${describeFault(fault)}`);
      expect(story).toContain(`\n${moment.padStart(10)}  WORLD   ${describeFault(fault)}\n`);
    }
    const at = (result.simulatedUs / 1_000_000).toFixed(6);
    const sentence = explanation.charAt(0).toUpperCase() + explanation.slice(1);
    expect(story).toContain(
      `\nBROKEN at ${at} s: ${invariant}.\nThe promise:   ${PROMISES[invariant]}\n` +
        `What happened: ${sentence}`,
    );
    // Whoever is accused has a part in the story, and stands somewhere in the end.
    for (const nodeId of nodeIds) {
      expect(story).toContain(`  node ${nodeId}  `);
      expect(story).toMatch(new RegExp(`\\nnode ${nodeId}: .* of term \\d+, log up to \\d+, `));
    }
  },
);

test("the moments of a story never go back, and its last lines are the last", () => {
  const options: SimulationOptions = { seed: 4, nodeCount: 3, seconds: 3 };
  const whole = linesOf(explain({ ...options, linesMax: 100_000 }));
  const moments = whole.map(({ timeUs }) => timeUs);
  expect(moments.length).toBeGreaterThan(100);
  expect(moments).toEqual(moments.toSorted((left, right) => left - right));
  const end = explain({ ...options, linesMax: 20 });
  expect(linesOf(end)).toEqual(whole.slice(-20));
  expect(end).toContain(`(${whole.length - 20} earlier lines are left out)\n`);
});

test("the same to several peers at one time is one line, and so is a crash of all", () => {
  const story = explain({ seed: 4, nodeCount: 3, seconds: 3, linesMax: 100_000 });
  expect(story).toContain("  0.000000  WORLD   nodes 1, 2, 3 starting\n");
  expect(story).toMatch(
    / {2}node (\d) {2}→ \d \d {2}append, term \d+: 1 entry after \d+:\d+, commit \d+\n/,
  );
  expect(story).toMatch(/ committed index \d+: on \d of \d disks\n/);
});

test("where nothing broke, that is what it says", () => {
  const story = explain({ seed: 4, nodeCount: 3, seconds: 3 });
  const { simulatedUs } = simulate({ seed: 4, nodeCount: 3, seconds: 3 });
  expect(story).toMatch(/^Seed 4, 3 s\n/);
  const at = (simulatedUs / 1_000_000).toFixed(6);
  expect(story.trimEnd().endsWith(`No promise was broken in ${at} s of simulated time.`)).toBe(
    true,
  );
});

function linesOf(story: string): readonly { timeUs: number; text: string }[] {
  return [...story.matchAll(/^ +(\d+\.\d{6}) {2}((?:WORLD|node|  ).*)$/gm)].map(
    ([, moment = "", text = ""]) => ({ timeUs: Math.round(Number(moment) * 1_000_000), text }),
  );
}

test("a cut is printed once, by the world", () => {
  const story = explain({ seed: 7, nodeCount: 5, seconds: 1, linesMax: 100_000 });
  expect(story).toMatch(/ WORLD {3}.*: cut 1→2 /);
  expect(story).not.toContain("  node 0  ");
});
