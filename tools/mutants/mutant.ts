/** The definition of a mutant: a known bug, expressed as patches to the source. */
import type { Swarm } from "@raftarium/simulator";

export interface Patch {
  /** The path of the file, relative to the package's `src`. */
  readonly file: string;
  /** The text to replace, which must occur exactly once in the file. */
  readonly from: string;
  readonly to: string;
}

export interface Bug {
  /** A one-sentence description of the bug. */
  readonly bug: string;
  /** The folder in `packages` that has the patched files. */
  readonly packageName: string;
  readonly patches: readonly Patch[];
}

export interface Mutant extends Bug {
  /** The reason why no simulation can detect the bug. Omitted for all other bugs. */
  readonly unreachable?: string;
  /**
   * Settings for the seed in seeds.txt, if ordinary seeds find the bug so rarely that replacing a stale
   * seed would take minutes. `pnpm mutants --ordinary` does not use them.
   */
  readonly overrides?: Partial<Swarm>;
  /** True if the seed in seeds.txt runs the ledger, which only every 25th ordinary seed does. */
  readonly runsLedger?: boolean;
}

/** Returns settings with little load, in which each of these faults occurs about every three seconds. */
export function withFaults(...kinds: Swarm["faults"][number]["kind"][]): Partial<Swarm> {
  const faults = kinds.map((kind) => ({ kind, intervalUs: 3_000_000, durationUs: 1_500_000 }));
  return { clientCount: 1, faults };
}

export const LOCK_CONTENTION: Partial<Swarm> = {
  ...withFaults("isolate node", "slow link"),
  lockUserCount: 3,
};

/** Keeps the run of a seed that was found without a scenario, and with clients that do not search. */
export const WITHOUT_SCENARIO: Partial<Swarm> = { searchesForLeader: false };
