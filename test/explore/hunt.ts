/** Runs a series of small searches that together find most bugs in a core within seconds. */
import type { createRaft } from "@raftarium/raft";
import { STILL } from "./bounds.ts";
import type { Bounds } from "./bounds.ts";
import { explore } from "./explore.ts";
import type { Explored } from "./explore.ts";
import { THREE_ALIKE } from "./start.ts";
import { JOINT, LEASES, MEMBERS, REMOVALS, TRUNCATION } from "./worlds.ts";
import type { World } from "./worlds.ts";

const ANY = Number.POSITIVE_INFINITY;
const STATES_MAX = 400_000;
/** The state limit of the last and largest search. */
const STATES_MAX_LAST = 3_000_000;

const ALIKE: readonly Bounds[] = [
  { ...STILL, terms: 3, requests: 2, drops: ANY, duplicates: 1, inFlight: 3 },
  { ...STILL, terms: 2, reads: 2, drops: ANY, duplicates: 1, heartbeats: 1, inFlight: 2 },
  {
    ...STILL,
    terms: 2,
    requests: 1,
    crashes: 1,
    drops: 1,
    duplicates: 1,
    inFlight: 3,
    slowDisks: true,
  },
  { ...STILL, terms: 4, drops: ANY, inFlight: 2 },
];

const HUNTS: readonly Pick<World, "bounds" | "start">[] = [
  ...ALIKE.map((bounds) => ({ bounds, start: THREE_ALIKE })),
  JOINT,
  TRUNCATION,
  REMOVALS,
  MEMBERS,
  LEASES,
  { bounds: { ...STILL, terms: 2, reads: 2, drops: ANY, inFlight: 3 }, start: THREE_ALIKE },
];

/**
 * Returns the first violation found, or null, and the total number of states explored.
 *
 * @param worldStatesMax the state limit of each search except the last
 */
export function hunt(
  create: typeof createRaft,
  worldStatesMax = STATES_MAX,
): { found: Explored | null; states: number } {
  let states = 0;
  for (const world of HUNTS) {
    const statesMax = world === HUNTS.at(-1) ? STATES_MAX_LAST : worldStatesMax;
    const explored = explore(create, world.bounds, { statesMax, start: world.start });
    states += explored.states;
    if (explored.found !== null) return { found: explored, states };
  }
  return { found: null, states };
}
