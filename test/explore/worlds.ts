/**
 * The presets of `pnpm explore`, selected with `--world`. Each is small enough to be searched
 * exhaustively.
 */
import { describeBounds, STILL } from "./bounds.ts";
import type { Bounds } from "./bounds.ts";
import {
  HALF_REMOVED,
  LEASED,
  REMOVAL_REPLACED,
  THREE_ALIKE,
  THREE_AND_A_LEARNER,
  TWO_REPLACED,
} from "./start.ts";
import type { Start } from "./start.ts";

export interface World {
  readonly name: string;
  /** A description of the faults and races that the preset covers. */
  readonly about: string;
  readonly bounds: Bounds;
  readonly start: Start;
}

/** Formats a preset's bounds, and lists the candidates if only some nodes may campaign. */
export function describeWorld({ bounds, start }: World): string {
  const { candidates, nodeIds } = start;
  const all = describeBounds(bounds);
  if (candidates.length === nodeIds.length) return all;
  return `${all}; of ${nodeIds.length} nodes, only ${candidates.join(", ")} may campaign`;
}

const ANY = Number.POSITIVE_INFINITY;

export const EVERYTHING: World = {
  name: "everything",
  about: "commands, crashes that lose writes, dropped and duplicated messages, slow disks",
  bounds: {
    ...STILL,
    terms: 2,
    requests: 2,
    crashes: 1,
    drops: 2,
    duplicates: 1,
    heartbeats: 1,
    inFlight: 2,
    slowDisks: true,
  },
  start: THREE_ALIKE,
};

export const ELECTIONS: World = {
  name: "elections",
  about: "successive leaders that leave uncommitted entries behind (Figure 8)",
  bounds: { ...STILL, terms: 4, drops: ANY, inFlight: 2 },
  start: THREE_ALIKE,
};

const READS: World = {
  name: "reads",
  about: "a read and a command during leader changes",
  bounds: { ...STILL, terms: 2, requests: 1, reads: 1, drops: ANY, inFlight: 2 },
  start: THREE_ALIKE,
};

export const MEMBERS: World = {
  name: "members",
  about: "membership changes among three voters and a learner during a leader change",
  bounds: { ...STILL, terms: 2, changes: 2, drops: 2, inFlight: 3 },
  start: THREE_AND_A_LEARNER,
};

export const REMOVALS: World = {
  name: "removals",
  about: "two leaders each remove one of four voters, and the first removal is not replicated",
  bounds: { ...STILL, terms: 3, changes: 1, drops: ANY, inFlight: 3 },
  start: HALF_REMOVED,
};

export const TRUNCATION: World = {
  name: "truncation",
  about: "like removals, after the second leader has overwritten the first removal",
  bounds: REMOVALS.bounds,
  start: REMOVAL_REPLACED,
};

export const JOINT: World = {
  name: "joint",
  about: "two of three voters are replaced by joint consensus while the old voters elect a leader",
  bounds: { ...STILL, terms: 2, drops: ANY, inFlight: 4 },
  start: TWO_REPLACED,
};

export const LEASES: World = {
  name: "leases",
  about: "a lease read while the voter that granted the lease restarts, campaigns or takes over",
  bounds: {
    ...STILL,
    terms: 2,
    reads: 1,
    crashes: 1,
    drops: 2,
    transfers: 1,
    ticks: 6,
    inFlight: 2,
  },
  start: LEASED,
};

export const WORLDS: readonly World[] = [
  EVERYTHING,
  ELECTIONS,
  READS,
  MEMBERS,
  REMOVALS,
  TRUNCATION,
  JOINT,
  LEASES,
];
