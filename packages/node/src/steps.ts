/** Defines `Steps`, the type of a long task that runs in short steps. */

/**
 * An incremental task: a generator that yields between steps so that other work can run. A step
 * should take about a millisecond.
 */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** Runs all steps at once. */
export function runSteps<Result>(steps: Steps<Result>): Result {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}
