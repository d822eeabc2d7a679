/** The presets of `pnpm explore`, selected with `--world`. */
import { describeBounds, ELECTIONS_ONLY, type SearchBounds } from "./bounds.ts";
import {
  FOLLOWER_NEEDS_SNAPSHOT,
  DEFAULT_LEADER,
  FIVE_VOTERS,
  REMOVAL_UNREPLICATED,
  LEADER_WITH_LEASE,
  LEADER_WITH_PRE_VOTE,
  REMOVAL_REPLACED,
  THREE_NEW_NODES,
  THREE_AND_A_LEARNER,
  THREE_WITH_PRE_VOTE,
  REPLACING_TWO_VOTERS,
  TWO_AND_A_LEARNER,
  TWO_RIVALS,
  type InitialState,
} from "./initial-states.ts";

export interface Preset {
  readonly name: string;
  /** A description of the faults and races that the preset covers. */
  readonly description: string;
  readonly bounds: SearchBounds;
  readonly start: InitialState;
}

/** Formats a preset's bounds, and lists the candidates if only some nodes may campaign. */
export function describePreset({ bounds, start }: Preset): string {
  const { candidates, nodeIds } = start;
  const options = [
    start.preVote && "PreVote",
    start.preVoteTieBreak && "tie-break",
    start.clock !== null && "CheckQuorum",
  ];
  const all = [describeBounds(bounds), ...options.filter((name) => name !== false)].join(", ");
  if (candidates.length === nodeIds.length) return all;
  return `${all}; of ${nodeIds.length} nodes, only ${candidates.join(", ")} may campaign`;
}

const ANY = Number.POSITIVE_INFINITY;
/** Without an overflow, most presets could start a broadcast only in an empty network. */
const BASE: SearchBounds = { ...ELECTIONS_ONLY, overflows: 1 };

export const EVERYTHING_PRESET: Preset = {
  name: "everything",
  description: "commands, crashes that lose writes, dropped and duplicated messages, slow disks",
  bounds: {
    ...BASE,
    terms: 2,
    requests: 2,
    crashes: 1,
    drops: 2,
    duplicates: 1,
    heartbeats: 1,
    inFlight: 2,
    slowDisks: true,
  },
  start: THREE_NEW_NODES,
};

export const ELECTIONS_PRESET: Preset = {
  name: "elections",
  description: "successive leaders that leave uncommitted entries behind (Figure 8)",
  bounds: { ...BASE, terms: 4, drops: ANY, inFlight: 2 },
  start: THREE_NEW_NODES,
};

export const READS_PRESET: Preset = {
  name: "reads",
  description: "a read and a command during leader changes",
  bounds: { ...BASE, terms: 2, requests: 1, reads: 1, drops: ANY, inFlight: 2 },
  start: THREE_NEW_NODES,
};

export const MEMBERS_PRESET: Preset = {
  name: "members",
  description: "membership changes among three voters and a learner during a leader change",
  bounds: { ...BASE, terms: 2, changes: 2, drops: 2, inFlight: 3 },
  start: THREE_AND_A_LEARNER,
};

export const REMOVALS_PRESET: Preset = {
  name: "removals",
  description:
    "two leaders each remove one of four voters, and the first removal is not replicated",
  bounds: { ...BASE, terms: 3, changes: 1, drops: ANY, inFlight: 3 },
  start: REMOVAL_UNREPLICATED,
};

export const TRUNCATION_PRESET: Preset = {
  name: "truncation",
  description: "like removals, after the second leader has overwritten the first removal",
  bounds: REMOVALS_PRESET.bounds,
  start: REMOVAL_REPLACED,
};

export const JOINT_PRESET: Preset = {
  name: "joint",
  description:
    "two of three voters are replaced by joint consensus while the old voters elect a leader",
  bounds: { ...BASE, terms: 2, drops: ANY, inFlight: 4 },
  start: REPLACING_TWO_VOTERS,
};

export const LEASES_PRESET: Preset = {
  name: "leases",
  description:
    "a lease read while the voter that granted the lease restarts, campaigns or takes over",
  bounds: {
    ...BASE,
    terms: 2,
    reads: 1,
    crashes: 1,
    drops: 2,
    transfers: 1,
    ticks: 6,
    inFlight: 2,
  },
  start: LEADER_WITH_LEASE,
};

export const PRE_VOTE_PRESET: Preset = {
  name: "pre-vote",
  description: "pre-votes that arrive during a later election",
  bounds: { ...BASE, terms: 2, drops: ANY, inFlight: 3 },
  start: THREE_WITH_PRE_VOTE,
};

export const FIVE_VOTERS_PRESET: Preset = {
  name: "five",
  description: "two candidates compete for the votes of five voters",
  bounds: { ...BASE, terms: 1, drops: ANY, inFlight: 5 },
  start: FIVE_VOTERS,
};

export const SNAPSHOTS_PRESET: Preset = {
  name: "snapshots",
  description: "a follower receives a snapshot while nodes crash, compact and elect a new leader",
  bounds: {
    ...BASE,
    terms: 2,
    crashes: 1,
    drops: 2,
    duplicates: 1,
    heartbeats: 1,
    snapshots: 1,
    inFlight: 2,
    slowDisks: true,
  },
  start: FOLLOWER_NEEDS_SNAPSHOT,
};

export const CHECK_QUORUM_PRESET: Preset = {
  name: "check-quorum",
  description:
    "a leader that hears no quorum steps down, while followers ignore or elect a candidate",
  bounds: {
    ...BASE,
    terms: 2,
    requests: 1,
    crashes: 1,
    drops: ANY,
    ticks: 6,
    inFlight: 2,
  },
  start: DEFAULT_LEADER,
};

export const TIE_BREAK_PRESET: Preset = {
  name: "tie-break",
  description: "a pre-candidate withdraws for a rival with a lower id or a longer log",
  bounds: { ...BASE, terms: 2, drops: ANY, inFlight: 2 },
  start: TWO_RIVALS,
};

const ONE_READ: SearchBounds = { ...BASE, terms: 2, reads: 1, drops: ANY, inFlight: 2 };

export const READS_PRE_VOTE_PRESET: Preset = {
  name: "reads-pre-vote",
  description: "a read while a pre-candidate replaces the leader",
  bounds: { ...ONE_READ, timeouts: 2 },
  start: LEADER_WITH_PRE_VOTE,
};

export const READS_SNAPSHOT_PRESET: Preset = {
  name: "reads-snapshot",
  description: "a read while a follower receives a snapshot and writes it",
  bounds: { ...ONE_READ, drops: 3, heartbeats: 1, slowDisks: true },
  start: FOLLOWER_NEEDS_SNAPSHOT,
};

export const READS_MEMBERS_PRESET: Preset = {
  name: "reads-members",
  description: "a read while a learner is promoted or the leader is removed",
  bounds: { ...ONE_READ, terms: 1, changes: 1 },
  start: TWO_AND_A_LEARNER,
};

export const READS_LATE_PRESET: Preset = {
  name: "reads-late",
  description: "a second read while a follower repeats its ReadIndex request",
  bounds: { ...ONE_READ, terms: 1, timeouts: 0, reads: 2, ticks: 6, inFlight: 2 },
  start: DEFAULT_LEADER,
};

export const PRESETS: readonly Preset[] = [
  EVERYTHING_PRESET,
  ELECTIONS_PRESET,
  READS_PRESET,
  MEMBERS_PRESET,
  REMOVALS_PRESET,
  TRUNCATION_PRESET,
  JOINT_PRESET,
  LEASES_PRESET,
  PRE_VOTE_PRESET,
  FIVE_VOTERS_PRESET,
  SNAPSHOTS_PRESET,
  CHECK_QUORUM_PRESET,
  TIE_BREAK_PRESET,
  READS_PRE_VOTE_PRESET,
  READS_SNAPSHOT_PRESET,
  READS_MEMBERS_PRESET,
  READS_LATE_PRESET,
];
