/**
 * Bounded model checking of the real core, and tests that the model checker detects injected bugs.
 * deep.nightly.test.ts has the longer searches, and `pnpm explore` covers millions of states.
 */
import { describe, expect, test } from "vitest";
import type { Patch } from "../../../tools/mutants/mutant.ts";
import { MUTANTS } from "../../../tools/mutants/mutants.ts";
import { ELECTIONS_ONLY, type SearchBounds } from "./bounds.ts";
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
  CHECK_QUORUM_PRESET,
  FIVE_VOTERS_PRESET,
  PRE_VOTE_PRESET,
  READS_LATE_PRESET,
  READS_MEMBERS_PRESET,
  READS_PRE_VOTE_PRESET,
  READS_PRESET,
  READS_SNAPSHOT_PRESET,
  SNAPSHOTS_PRESET,
  TIE_BREAK_PRESET,
  type Preset,
} from "./presets.ts";

const ALL = Number.POSITIVE_INFINITY;

const create = await loadInspectableCore();

/**
 * The bounds that are reduced, if any, so that each search takes seconds. `pnpm explore` uses the
 * full bounds of each preset.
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
  [TIE_BREAK_PRESET, {}, 80_000],
  [READS_PRE_VOTE_PRESET, {}, 25_000],
  [READS_SNAPSHOT_PRESET, {}, 180_000],
  [READS_MEMBERS_PRESET, {}, 10_000],
  [READS_LATE_PRESET, {}, 300_000],
];

describe("model checking of the other presets", () => {
  test.each(SMALLER.map(([preset, ...rest]) => [preset.name, ...rest, preset] as const))(
    "a search of the preset %s with %o finds no violation",
    (_name, smaller, statesMin, { bounds, start }) => {
      const within = { ...bounds, ...smaller };
      const { trace, isExhausted, states, findAmbiguity } = explore(create, within, {
        statesMax: ALL,
        start,
      });
      expect(findAmbiguity()).toBeNull();
      expect(trace).toEqual([]);
      expect(isExhausted).toBe(true);
      expect(states).toBeGreaterThanOrEqual(statesMin);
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
          '  if (core.role === "candidate" && message.term === core.term) return recordVote(core, from, voteGranted);\n' +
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

/** A stale read like that of etcd-io/raft#397. */
const ANY_RESPONSE_CONFIRMS: Patch = {
  file: "replication.ts",
  from: "Math.max(progress.readRound, message.readRound)",
  to: "core.reads.round",
};

test("an overflow lets a broadcast overtake a response, although only two messages fit", async () => {
  const broken = await loadInspectableCore([ANY_RESPONSE_CONFIRMS]);
  const bounds = { ...READS_PRESET.bounds, terms: 1, requests: 0 };
  const without = explore(broken, { ...bounds, overflows: 0 }, { statesMax: ALL });
  expect(without).toMatchObject({ found: null, isExhausted: true });
  const { found, trace } = explore(broken, bounds, { statesMax: ALL });
  expect(found?.violation.explanation).toMatch(/confirms a read .* complete no quorum/);
  expect(trace.filter((line) => line.endsWith("(lost)"))).toHaveLength(1);
});

describe("model checking of the tie-break, and of reads with other features", () => {
  test.each<[string, readonly Patch[], Preset, RegExp]>([
    [
      "a pre-candidate that withdraws forgets its vote",
      [
        {
          file: "election.ts",
          from: "core.withdrawnTerm = core.term + 1;",
          to: "core.withdrawnTerm = core.term + 1;\n  core.votedFor = null;",
        },
      ],
      TIE_BREAK_PRESET,
      /voted for 1 in term 1, then for nobody/,
    ],
    [
      "any response confirms the current read round",
      [ANY_RESPONSE_CONFIRMS],
      READS_PRE_VOTE_PRESET,
      /confirms a read .* complete no quorum/,
    ],
    [
      "a read is served from a snapshot that is still being written",
      [
        {
          file: "reads.ts",
          from: "if (index <= core.appliedIndex) core",
          to: "if (index <= Math.max(core.appliedIndex, core.log.baseIndex)) core",
        },
      ],
      READS_SNAPSHOT_PRESET,
      /releases a read at index 2, but has applied only 0/,
    ],
    [
      "a late ReadIndex response serves a newer read",
      MUTANTS.find(({ bug }) => bug.includes("earlier ReadIndex request"))!.patches,
      READS_LATE_PRESET,
      /confirms a read without a response to a ReadIndex request/,
    ],
    [
      "a learner's ReadIndex request confirms the leader",
      MUTANTS.find(({ bug }) => bug.includes("any ReadIndex request counts as a quorum"))!.patches,
      READS_MEMBERS_PRESET,
      /confirms a read of node 3 without a lease/,
    ],
  ])("the model checker finds that %s", async (_bug, patches, { bounds, start }, explanation) => {
    const broken = await loadInspectableCore(patches);
    const { found } = explore(broken, bounds, { statesMax: ALL, start });
    expect(found?.violation.explanation).toMatch(explanation);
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
