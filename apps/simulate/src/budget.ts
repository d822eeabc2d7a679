/** The budgets that make every seed end, and the record of a seed that exceeded one. */

/** A seed that was stopped before it ended. Such a seed counts as failed. */
export interface OverBudget {
  readonly seed: number;
  readonly nodeCount: number;
  /** Only the budget of events is deterministic. The others depend on the host. */
  readonly budget: "events" | "time" | "memory";
  readonly explanation: string;
}

/** Returns the number of events after which a run is stopped. */
export function eventsMaxOf(seconds: number): number {
  return Math.round(1_000_000 + 200_000 * seconds);
}

/**
 * Returns the default of `--watchdog`, in CPU seconds. It leaves enough time to use up the budget
 * of events, so that the watchdog stops only runs that are stuck within an event.
 */
export function watchdogSecondsOf(seconds: number): number {
  return Math.ceil(30 + 3 * seconds);
}
