/** The model checker's long searches from an empty cluster, with the correct core and with injected bugs. */
import { describe, expect, test } from "vitest";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { ELECTIONS_ONLY, type SearchBounds } from "./bounds.ts";
import { explore } from "./explore.ts";
import { findViolation } from "./find-violation.ts";
import { loadInspectableCore } from "./inspectable-core.ts";
import { ELECTIONS_PRESET } from "./presets.ts";

const ALL = Number.POSITIVE_INFINITY;

const create = await loadInspectableCore();

/**
 * The smallest search bounds that reach the scenario in Figure 8 of the Raft paper, which needs
 * seven dropped messages.
 */
const FIGURE_8: SearchBounds = { ...ELECTIONS_PRESET.bounds, drops: 7 };

describe("model checking of the correct core", () => {
  test("an exhaustive search with enough elections for Figure 8 finds no violation", () => {
    const { trace, isExhausted, states, findAmbiguity } = explore(create, FIGURE_8, {
      statesMax: ALL,
    });
    expect(findAmbiguity()).toBeNull();
    expect(trace).toEqual([]);
    expect(isExhausted).toBe(true);
    expect(states).toBeGreaterThan(450_000);
  });

  test("the model checker finds no violation in the first 100,000 states with reads enabled", () => {
    const bounds: SearchBounds = {
      ...ELECTIONS_ONLY,
      terms: 2,
      requests: 1,
      reads: 1,
      heartbeats: 1,
    };
    expect(explore(create, bounds, { statesMax: 100_000 }).trace).toEqual([]);
  });
});

/** Pairs of a mutant, given by part of its description, and the invariant that it violates. */
const KILLED: readonly (readonly [bug: string, invariant: string])[] = [
  ["a vote is not on disk", "internal state"],
  ["a new term is not written", "persist before promise"],
  ["acknowledgements are sent before", "persist before promise"],
  ["without looking at the candidate's log", "leader completeness"],
  ["votes for two candidates", "internal state"],
  ["votes of an earlier election", "election safety"],
  ["truncates on every append", "committed is durable"],
  ["keeps its own entry", "committed is durable"],
  ["prevLogTerm is not", "log matching"],
  ["commits beyond the last entry", "rules of Figure 2"],
  ["acknowledges its whole log", "rules of Figure 2"],
  ["reads without confirming its leadership", "read quorum"],
  ["reads before it has committed", "read quorum"],
];

describe("model checking of a core with an injected bug", () => {
  test.each(KILLED)(
    "the model checker finds the bug '%s' as a violation of %s",

    async (bug, invariant) => {
      const mutant = MUTANTS.find((candidate) => candidate.bug.includes(bug))!;
      const { found } = findViolation(await loadInspectableCore(mutant.patches), 200_000);
      expect(found?.found?.violation.invariant).toBe(invariant);
    },
  );

  test("the model checker prints the complete trace of the Figure 8 bug", async () => {
    const mutant = MUTANTS.find(({ bug }) => bug.includes("earlier terms by counting replicas"))!;
    const broken = await loadInspectableCore(mutant.patches);
    const { trace } = explore(broken, FIGURE_8, { statesMax: ALL, outcomesOnly: true });
    const text = trace.join("\n");
    expect(trace[0]).toMatch(/^ {3}1 {2}node 1 times out$/);
    expect(text).toContain("leader of term 1");
    expect(text).toMatch(/commits up to index 1[^]*leader of term 4/);
    expect(text).toMatch(
      /leader completeness: node \d leads term 4 without 1- at index 1, which was committed in term/,
    );
  });
});
