/**
 * Bounded model checking of the real core, and tests that the model checker detects injected bugs.
 * deep.nightly.test.ts has the longer searches, and `pnpm explore` covers millions of states.
 */
import { describe, expect, test } from "vitest";
import type { Patch } from "../../../tools/mutants/mutant.ts";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { ELECTIONS_ONLY } from "./bounds.ts";
import type { SearchBounds } from "./bounds.ts";
import { explore } from "./explore.ts";
import { readOptions } from "./options.ts";
import { loadInspectableCore } from "./inspectable-core.ts";
import {
  ELECTIONS_PRESET,
  EVERYTHING_PRESET,
  JOINT_PRESET,
  LEASES_PRESET,
  MEMBERS_PRESET,
  REMOVALS_PRESET,
  TRUNCATION_PRESET,
} from "./presets.ts";
import {
  CHECK_QUORUM_PRESET,
  FIVE_VOTERS_PRESET,
  PRE_VOTE_PRESET,
  READS_PRESET,
  SNAPSHOTS_PRESET,
} from "./presets.ts";
import type { Preset } from "./presets.ts";

const ALL = Number.POSITIVE_INFINITY;
const TIMEOUT_MS = 300_000;

const create = await loadInspectableCore();

/**
 * Reduced search bounds, with which each search takes a few seconds. `pnpm explore` uses the full
 * bounds of each preset.
 */
const SMALLER: readonly (readonly [
  preset: Preset,
  bounds: Partial<SearchBounds>,
  states: number,
])[] = [
  [EVERYTHING_PRESET, { requests: 1, drops: 1 }, 90_000],
  [MEMBERS_PRESET, { changes: 1, drops: 1 }, 30_000],
  [REMOVALS_PRESET, { terms: 2 }, 8_000],
  [TRUNCATION_PRESET, { drops: 2 }, 12_000],
  [JOINT_PRESET, {}, 4_000],
  [LEASES_PRESET, { transfers: 0, crashes: 0, drops: ALL, ticks: 9 }, 30_000],
  [LEASES_PRESET, { transfers: 0, ticks: 4 }, 40_000],
  [PRE_VOTE_PRESET, { terms: 1, crashes: 1 }, 30_000],
  [FIVE_VOTERS_PRESET, { inFlight: 4 }, 40_000],
  [SNAPSHOTS_PRESET, { duplicates: 0, drops: 1 }, 8_000],
  [CHECK_QUORUM_PRESET, { requests: 0, crashes: 0 }, 4_000],
];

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

describe("model checking of the other presets", () => {
  test.each(SMALLER.map(([preset, ...rest]) => [preset.name, ...rest, preset] as const))(
    "an exhaustive search of the preset %s with %o finds no violation",
    { timeout: TIMEOUT_MS },
    (_name, smaller, statesMin, { bounds, start }) => {
      const within = { ...bounds, ...smaller };
      const { trace, isExhausted, states, findAmbiguity } = explore(create, within, {
        statesMax: ALL,
        start,
      });
      expect(findAmbiguity()).toBeNull();
      expect(trace).toEqual([]);
      expect(isExhausted).toBe(true);
      expect(states).toBeGreaterThan(statesMin);
    },
  );

  test.each(KILLED_FROM_A_START)(
    "the model checker finds the bug '%s' from a preset's initial state",
    { timeout: TIMEOUT_MS },
    async (bug, { bounds, start }, invariant) => {
      const mutant = MUTANTS.find((candidate) => candidate.bug.includes(bug))!;
      const broken = await loadInspectableCore(mutant.patches);
      const { found, trace } = explore(broken, bounds, {
        statesMax: 400_000,
        start,
        outcomesOnly: true,
      });
      expect(found?.violation.invariant).toBe(invariant);
      expect(trace[0]!.startsWith("   ·  ")).toBe(start.setupSteps.length > 0);
      expect(trace.filter((line) => /^ +\d+ {2}/.test(line)).length).toBe(found?.path.length);
    },
  );

  test(
    "the model checker finds a stale read if the lease lasts one tick too long",
    { timeout: TIMEOUT_MS },
    async () => {
      const from = "core.now - reads.leaseTick < options.electionTicksMin - 1";
      const to = "core.now - reads.leaseTick < options.electionTicksMin";
      const broken = await loadInspectableCore([{ file: "reads.ts", from, to }]);
      const { start } = LEASES_PRESET;
      const bounds = { ...LEASES_PRESET.bounds, transfers: 0, crashes: 0, drops: ALL, ticks: 9 };
      const { found } = explore(broken, bounds, { statesMax: 400_000, start, outcomesOnly: true });
      expect(found?.violation.invariant).toBe("linearizability");
    },
  );
});

describe("model checking of PreVote, five voters, snapshots and CheckQuorum", () => {
  test.each<[string, Patch, Preset, Partial<SearchBounds>]>([
    [
      "a late pre-vote counts as a vote",
      {
        file: "election.ts",
        from: '  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;',
        to:
          '  if (core.role === "candidate" && term === core.term) return recordVote(core, from, voteGranted);\n' +
          '  if (core.role !== (preVote ? "pre-candidate" : "candidate")) return;',
      },
      PRE_VOTE_PRESET,
      { terms: 1 },
    ],
    [
      "a leader that hears no quorum clears its vote",
      {
        file: "election.ts",
        from: "ticks: silentTicks });",
        to: "ticks: silentTicks });\n  core.votedFor = null;",
      },
      CHECK_QUORUM_PRESET,
      {},
    ],
  ])("the model checker finds that %s", async (_bug, patch, { bounds, start }, smaller) => {
    const broken = await loadInspectableCore([patch]);
    const { found } = explore(
      broken,
      { ...bounds, ...smaller },
      { statesMax: 100_000, start, outcomesOnly: true },
    );
    expect(found?.violation.invariant).toBe("election safety");
  });
});

describe("the internal invariants fail at the step at which a bug happens", () => {
  test.each([
    [
      "late votes and pre-votes share a map",
      PRE_VOTE_PRESET,
      /one object in both votes and lateVotes/,
    ],
    [
      "a pre-vote that arrives during the election",
      PRE_VOTE_PRESET,
      /leads term 1 with the durable votes of 1,/,
    ],
    ["a reply sets matchIndex", ELECTIONS_PRESET, /has matchIndex \d for node \d, but that member/],
    ["reads without confirming its leadership", READS_PRESET, /have responded to a later request/],
  ])("if %s", async (bug, { bounds, start }, explanation) => {
    const mutant = MUTANTS.find((candidate) => candidate.bug.includes(bug))!;
    const broken = await loadInspectableCore(mutant.patches);
    const { found } = explore(broken, bounds, { statesMax: 100_000, start });
    expect(found?.violation.explanation).toMatch(explanation);
  });
});

describe("the search algorithm", () => {
  const small: readonly SearchBounds[] = [
    { ...ELECTIONS_ONLY, terms: 2, drops: 1, duplicates: 1, inFlight: 2 },
    { ...ELECTIONS_ONLY, terms: 1, requests: 1, crashes: 1, inFlight: 2, slowDisks: true },
    { ...ELECTIONS_ONLY, terms: 1, reads: 1, heartbeats: 1, inFlight: 3 },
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

describe("options", () => {
  test("flags that set search bounds define a custom preset if --world is not given", () => {
    const { presets } = readOptions(["--terms", "2", "--drops", "any", "--slow-disks"]);
    expect(presets.map(({ bounds }) => bounds)).toEqual([
      { ...ELECTIONS_ONLY, terms: 2, drops: ALL, slowDisks: true },
    ]);
  });

  test("--world selects one preset, and all presets run by default", () => {
    expect(readOptions([]).presets.length).toBeGreaterThan(2);
    expect(readOptions(["--world", "reads"]).presets.map(({ name }) => name)).toEqual(["reads"]);
  });

  test("flags that set search bounds override the bounds of the preset that --world selects", () => {
    const { presets } = readOptions(["--world", "leases", "--ticks", "9"]);
    expect(presets).toEqual([{ ...LEASES_PRESET, bounds: { ...LEASES_PRESET.bounds, ticks: 9 } }]);
  });

  test.each([
    [["--terms", "none"], /--terms: expected a whole number from 1 to 20, got "none"/],
    [["--crashes", "any"], /--crashes: expected a whole number from 0 to 31, got "any"/],
    [["--world", "moon"], /expected one of everything, elections, reads/],
    [["--changes", "1"], /add --world members/],
    [["--ticks", "1"], /add --world check-quorum or --world leases/],
    [["--mutant", "moon"], /expected part of the description of a core bug in .*, got "moon"/],
    [["--mutant", "a retry is executed again"], /description of a core bug/],
  ])("the invalid arguments %o are rejected with an explanation", (args, message) => {
    expect(() => readOptions(args)).toThrow(message);
  });
});
