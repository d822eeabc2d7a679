/**
 * The simulator's test oracles, and the first seed at which each one independently detects a bug.
 */
import type { Violation } from "@raftarium/checker";
import { nodeCountOf } from "@raftarium/simulator";
import type { Simulator } from "./load.ts";

/** The simulated duration of each run. */
export const SIMULATED_SECONDS = 20;
/** Ends a run in which a bug floods the network. Correct code needs far fewer events. */
export const EVENTS_MAX = 200_000;

/**
 * The test oracles, named as in the report's columns. "invariants" covers every violation that
 * belongs to no other oracle.
 */
export const ORACLES = [
  "assertions",
  "invariants",
  "reference model",
  "linearizability",
  "liveness",
] as const;
export type Oracle = (typeof ORACLES)[number];

export interface Detection {
  readonly seed: number;
  /** The name of the violated invariant. */
  readonly invariant: string;
}

export interface OracleVerdicts {
  /** The first detection by each oracle. Oracles that detected nothing are absent. */
  readonly first: ReadonlyMap<Oracle, Detection>;
  /**
   * The number of seeds, starting at seed 1, that were simulated to the end despite violations so
   * that every oracle could be evaluated.
   */
  readonly seedsToTheEnd: number;
  /** The total number of runs. */
  readonly seeds: number;
}

export interface OracleSearchLimits {
  /**
   * The maximum number of seeds to simulate while waiting for every test oracle to detect the bug.
   */
  readonly oracleSeeds: number;
  /**
   * The maximum number of seeds to simulate while waiting for any test oracle to detect the bug.
   */
  readonly seedsMax: number;
  /**
   * The time limits for waiting until every oracle, or any oracle, detects the bug. Without these
   * limits, testing an undetectable bug would take an hour.
   */
  readonly oraclesMsMax: number;
  readonly anyMsMax: number;
}

/**
 * Simulates one seed after another until every test oracle has detected the bug. These runs
 * continue past violations, so that each oracle is evaluated independently. If no oracle detects
 * the bug, more seeds are simulated until the first violation.
 */
export function runOracles({ simulate }: Simulator, limits: OracleSearchLimits): OracleVerdicts {
  const first = new Map<Oracle, Detection>();
  const startMs = performance.now();
  const elapsedMs = (): number => performance.now() - startMs;
  let seed = 0;
  const run = (toTheEnd: boolean): void => {
    seed += 1;
    const options = { seed, nodeCount: nodeCountOf(seed), seconds: SIMULATED_SECONDS };
    const { violations } = simulate({ ...options, eventsMax: EVENTS_MAX, toTheEnd });
    violations.forEach(rejectBrokenPatch);
    for (const { invariant } of violations) {
      const oracle = oracleOf(invariant);
      if (!first.has(oracle)) first.set(oracle, { seed, invariant });
    }
  };
  while (
    seed < limits.oracleSeeds &&
    first.size < ORACLES.length &&
    elapsedMs() < limits.oraclesMsMax
  ) {
    run(true);
  }
  const seedsToTheEnd = seed;
  while (first.size === 0 && seed < limits.seedsMax && elapsedMs() < limits.anyMsMax) run(false);
  return { first, seedsToTheEnd, seeds: seed };
}

/** Patches are not type-checked, so a typo in one would otherwise count as a detected bug. */
export function rejectBrokenPatch({ explanation }: Pick<Violation, "explanation">): void {
  if (!explanation.includes("ReferenceError")) return;
  throw new Error(`expected the patched code to run, found "${explanation}"; correct the patch`);
}

export function oracleOf(invariant: Violation["invariant"]): Oracle {
  switch (invariant) {
    case "no crash of its own":
      return "assertions";
    case "client answers":
      return "reference model";
    case "linearizability":
      return "linearizability";
    case "progress":
    case "convergence":
      return "liveness";
    default:
      return "invariants";
  }
}
