/** Runs a series of small searches that together find most bugs in a core within seconds. */
import type { createRaft } from "@raftarium/raft";
import { ELECTIONS_ONLY, type SearchBounds } from "./bounds.ts";
import { explore, type ExploreResult } from "./explore.ts";
import { THREE_NEW_NODES } from "./initial-states.ts";
import {
  CHECK_QUORUM_PRESET,
  FIVE_VOTERS_PRESET,
  JOINT_PRESET,
  LEASES_PRESET,
  MEMBERS_PRESET,
  PRE_VOTE_PRESET,
  READS_MEMBERS_PRESET,
  READS_PRE_VOTE_PRESET,
  READS_SNAPSHOT_PRESET,
  REMOVALS_PRESET,
  SNAPSHOTS_PRESET,
  TIE_BREAK_PRESET,
  TRUNCATION_PRESET,
  type Preset,
} from "./presets.ts";

const ANY = Number.POSITIVE_INFINITY;
const STATES_MAX = 400_000;
/** The largest search, which has its own state limit. */
const TWO_READS = {
  bounds: { ...ELECTIONS_ONLY, terms: 2, reads: 2, drops: ANY, inFlight: 3 },
  start: THREE_NEW_NODES,
};
const TWO_READS_STATES_MAX = 3_000_000;

const SYMMETRIC_BOUNDS: readonly SearchBounds[] = [
  { ...ELECTIONS_ONLY, terms: 3, requests: 2, drops: ANY, duplicates: 1, inFlight: 3 },
  { ...ELECTIONS_ONLY, terms: 2, reads: 2, drops: ANY, duplicates: 1, heartbeats: 1, inFlight: 2 },
  {
    ...ELECTIONS_ONLY,
    terms: 2,
    requests: 1,
    crashes: 1,
    drops: 1,
    duplicates: 1,
    inFlight: 3,
    slowDisks: true,
  },
  { ...ELECTIONS_ONLY, terms: 4, drops: ANY, inFlight: 2 },
];

const SEARCHES: readonly Pick<Preset, "bounds" | "start">[] = [
  ...SYMMETRIC_BOUNDS.map((bounds) => ({ bounds, start: THREE_NEW_NODES })),
  JOINT_PRESET,
  TRUNCATION_PRESET,
  REMOVALS_PRESET,
  MEMBERS_PRESET,
  LEASES_PRESET,
  TWO_READS,
  SNAPSHOTS_PRESET,
  CHECK_QUORUM_PRESET,
  PRE_VOTE_PRESET,
  FIVE_VOTERS_PRESET,
  TIE_BREAK_PRESET,
  READS_PRE_VOTE_PRESET,
  READS_SNAPSHOT_PRESET,
  READS_MEMBERS_PRESET,
];

/**
 * Returns the first violation found, or null, and the total number of states explored.
 *
 * @param presetStatesMax the state limit of each search except the largest
 */
export function findViolation(
  create: typeof createRaft,
  presetStatesMax = STATES_MAX,
): { found: ExploreResult | null; states: number } {
  let states = 0;
  for (const preset of SEARCHES) {
    const statesMax = preset === TWO_READS ? TWO_READS_STATES_MAX : presetStatesMax;
    const explored = explore(create, preset.bounds, {
      statesMax,
      start: preset.start,
    });
    states += explored.states;
    if (explored.found !== null) return { found: explored, states };
  }
  return { found: null, states };
}
