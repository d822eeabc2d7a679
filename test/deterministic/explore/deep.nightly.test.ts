/** The model checker's long searches, and the tests of its own ability to find injected bugs. */
import { describe, expect, test } from "vitest";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { ELECTIONS_ONLY, type SearchBounds } from "./bounds.ts";
import { explore } from "./explore.ts";
import { findViolation } from "./find-violation.ts";
import { loadInspectableCore } from "./inspectable-core.ts";
import {
  ELECTIONS_PRESET,
  FIVE_VOTERS_PRESET,
  JOINT_PRESET,
  LEASES_PRESET,
  MEMBERS_PRESET,
  REMOVALS_PRESET,
  SNAPSHOTS_PRESET,
  TRUNCATION_PRESET,
  type Preset,
} from "./presets.ts";

const ALL = Number.POSITIVE_INFINITY;

const create = await loadInspectableCore();

/**
 * The smallest search bounds that reach the scenario in Figure 8 of the Raft paper, which needs
 * seven dropped messages.
 */
const FIGURE_8: SearchBounds = { ...ELECTIONS_PRESET.bounds, drops: 7, overflows: 0 };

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

const KILLED_FROM_A_START: readonly (readonly [bug: string, preset: Preset, invariant: string])[] =
  [
    ["before this term has a committed entry", REMOVALS_PRESET, "leader completeness"],
    ["accepted while another is in progress", MEMBERS_PRESET, "state-machine safety"],
    ["by a majority of all its voters together", JOINT_PRESET, "leader completeness"],
    ["stays active after its entry was truncated", TRUNCATION_PRESET, "state-machine safety"],
    ["sees a later term is free to vote", LEASES_PRESET, "linearizability"],
    ["forced to campaign counts its own vote", LEASES_PRESET, "linearizability"],
    ["lease reads after starting a leadership transfer", LEASES_PRESET, "linearizability"],
    ["has just restarted votes", LEASES_PRESET, "linearizability"],
    [
      "a duplicated vote is counted twice",
      {
        ...FIVE_VOTERS_PRESET,
        bounds: { ...FIVE_VOTERS_PRESET.bounds, duplicates: 1, inFlight: 4 },
      },
      "election safety",
    ],
    ["snapshot older than the commit index", SNAPSHOTS_PRESET, "no crash of its own"],
    ["resumes one index too late after a snapshot", SNAPSHOTS_PRESET, "persist before promise"],
    ["given the term of the entry before its last", SNAPSHOTS_PRESET, "state-machine safety"],
  ];

describe("model checking of the other presets with an injected bug", () => {
  test.each(KILLED_FROM_A_START)(
    "the model checker finds the bug '%s' from a preset's initial state",
    async (bug, { bounds, start }, invariant) => {
      const mutant = MUTANTS.find((candidate) => candidate.bug.includes(bug))!;
      const broken = await loadInspectableCore(mutant.patches);
      // These bugs need no overflow, which would only lengthen the search.
      const within = { ...bounds, overflows: 0 };
      const { found, trace } = explore(broken, within, {
        statesMax: 400_000,
        start,
        outcomesOnly: true,
      });
      expect(found?.violation.invariant).toBe(invariant);
      expect(trace[0]!.startsWith("   ·  ")).toBe(start.setupSteps.length > 0);
      expect(trace.filter((line) => /^ +\d+ {2}/.test(line)).length).toBe(found?.path.length);
    },
  );

  test("the model checker finds a stale read if the lease lasts one tick too long", async () => {
    const from = "leaseClock(core) - reads.leaseTick < options.electionTicksMin - 1";
    const to = "leaseClock(core) - reads.leaseTick < options.electionTicksMin";
    const broken = await loadInspectableCore([{ file: "reads.ts", from, to }]);
    const { start } = LEASES_PRESET;
    const bounds = { ...ELECTIONS_ONLY, terms: 2, reads: 1, drops: ALL, ticks: 9, inFlight: 2 };
    const { found } = explore(broken, bounds, { statesMax: 400_000, start, outcomesOnly: true });
    expect(found?.violation.invariant).toBe("linearizability");
  });
});

describe("the search algorithm", () => {
  const small: readonly SearchBounds[] = [
    { ...ELECTIONS_ONLY, terms: 2, drops: 1, duplicates: 1, inFlight: 2 },
    { ...ELECTIONS_ONLY, terms: 1, requests: 1, crashes: 1, inFlight: 2, slowDisks: true },
    { ...ELECTIONS_ONLY, terms: 1, reads: 1, heartbeats: 1, inFlight: 3 },
    { ...ELECTIONS_ONLY, terms: 1, reads: 1, drops: 2, overflows: 1, inFlight: 2 },
  ];

  test.each(small)("symmetry reduction skips only equivalent states: %o", (bounds) => {
    const folded = explore(create, bounds, { statesMax: ALL });
    const unfolded = explore(create, bounds, { statesMax: ALL, symmetry: false });
    expect(unfolded.isExhausted).toBe(true);
    expect(unfolded.namedStates).toBe(unfolded.states);
    expect(folded.namedStates).toBe(unfolded.states);
    expect(folded.depth).toBe(unfolded.depth);
    expect(folded.states).toBeLessThan(unfolded.states / 5);
  });

  test("symmetry reduction with five voters skips only equivalent states", () => {
    const bounds = { ...FIVE_VOTERS_PRESET.bounds, drops: 1, inFlight: 4 };
    const options = { statesMax: ALL, start: FIVE_VOTERS_PRESET.start };
    const folded = explore(create, bounds, options);
    expect(FIVE_VOTERS_PRESET.start.permutations).toHaveLength(12);
    expect(folded.namedStates).toBe(
      explore(create, bounds, { ...options, symmetry: false }).states,
    );
  });

  test("a search that reaches its state limit reports that it is not exhaustive", () => {
    const { isExhausted, waiting, states } = explore(create, small[0]!, { statesMax: 100 });
    expect(isExhausted).toBe(false);
    expect(waiting).toBeGreaterThan(0);
    expect(states).toBeGreaterThanOrEqual(100);
  });

  test("raising a bound increases the number of states", () => {
    const [bounds] = small;
    const count = (more: Partial<SearchBounds>): number =>
      explore(create, { ...bounds!, ...more }, { statesMax: 200_000 }).states;
    const states = count({});
    expect(count({ drops: 2 })).toBeGreaterThan(states);
    expect(count({ crashes: 1 })).toBeGreaterThan(states);
    expect(count({ requests: 1 })).toBeGreaterThan(states);
    expect(count({ heartbeats: 1 })).toBeGreaterThan(states);
    expect(count({ inFlight: 3 })).toBeGreaterThan(states);
  });
});
