/** The budgets that make every seed end, and the record of a seed that exceeded one. */

/** A seed that was stopped before it ended. Such a seed counts as failed. */
export interface OverBudgetSeed {
  readonly seed: number;
  readonly nodeCount: number;
  /** The exceeded budget. The event budget is deterministic; time and memory depend on the host. */
  readonly budget: "events" | "time" | "memory";
  readonly explanation: string;
}

/** The default of `--watchdog` for a sequence, which usually takes less than 0.1 s. */
export const SEQUENCE_WATCHDOG_SECONDS = 10;

/** Returns the number of events after which a run is stopped. */
export function eventsMaxOf(seconds: number): number {
  return Math.round(500_000 + 50_000 * seconds);
}

/**
 * Returns the default of `--watchdog`, in CPU seconds. It leaves enough time to use up the budget
 * of events, so that the watchdog stops only runs that are stuck within an event.
 */
export function watchdogSecondsOf(seconds: number, hasCustomMachine: boolean): number {
  // Allow more time for a user's state machine, whose cost per event is unknown.
  return Math.ceil(20 + seconds) * (hasCustomMachine ? 3 : 1);
}
