/** Reduces a failing sequence by delta debugging. */
import type { SequenceOutcome } from "./run.ts";
import { commandCountOf, matchFailure, type SequenceFailure, type SequenceStep } from "./steps.ts";

/** The budget counts steps and bytes, so the result is the same on every host. */
const STEPS_MAX = 500_000;
const WORK_BYTES_MAX = 1e9;
/** Up to this length, pairs are removed too, such as a command and the one that undoes it. */
const PAIRS_LENGTH_MAX = 30;

export interface Reduction {
  readonly failure: SequenceFailure;
  readonly runCount: number;
  /** The budget that ended the reduction, or null if no single command can be removed. */
  readonly exhaustedBudget: string | null;
}

export interface Candidate {
  readonly steps: readonly SequenceStep[];
  readonly runCount: number;
  /** The number of commands in the shortest failing sequence so far. */
  readonly commandCount: number;
}

type Search<Result> = Generator<Candidate, Result, SequenceOutcome>;

/**
 * Yields each candidate, and expects the outcome of its replay. The caller can thus load a module
 * between two replays.
 */
export function* reduceSequence(original: SequenceFailure, runsMax: number): Search<Reduction> {
  const isSameFailure = matchFailure(original);
  let failure = original;
  let [runCount, stepCount, workBytes] = [0, 0, 0];
  let exhaustedBudget: string | null = null;

  function* attempt(steps: readonly SequenceStep[]): Search<boolean> {
    if (runCount >= runsMax) exhaustedBudget = `${runsMax} runs`;
    if (stepCount >= STEPS_MAX) exhaustedBudget = `${STEPS_MAX} replayed steps`;
    if (workBytes >= WORK_BYTES_MAX) exhaustedBudget = `${WORK_BYTES_MAX / 1e9} GB of state`;
    if (exhaustedBudget !== null) return false;
    runCount += 1;
    const outcome = yield { steps, runCount, commandCount: commandCountOf(failure.steps) };
    stepCount += outcome.steps.length;
    workBytes += outcome.workBytes;
    if (!isSameFailure(outcome.violation)) return false;
    failure = { ...original, steps: outcome.steps, violation: outcome.violation! };
    return true;
  }

  function* remove(isRemoved: (step: SequenceStep, at: number) => boolean): Search<boolean> {
    if (exhaustedBudget !== null) return false;
    // Without the upgrade, the earlier release would get the commands of the new one.
    const rest = failure.steps.filter(
      (step, at) => step.kind === "upgrade" || !isRemoved(step, at),
    );
    return rest.length < failure.steps.length && (yield* attempt(rest));
  }

  /** Begins at the end, because later commands depend on earlier ones. */
  function* removeChunks(size: number): Search<boolean> {
    const { length } = failure.steps;
    for (let end = length; end > 0; end = Math.min(end - size, failure.steps.length)) {
      yield* remove((_, at) => at >= end - size && at < end);
    }
    return failure.steps.length < length;
  }

  function* removePair(): Search<boolean> {
    const { length } = failure.steps;
    if (length > PAIRS_LENGTH_MAX) return false;
    for (let second = 1; second < length; second += 1) {
      for (let first = 0; first < second; first += 1) {
        if (yield* remove((_, at) => at === first || at === second)) return true;
      }
    }
    return false;
  }

  yield* remove(({ kind }) => kind !== "command");
  for (let size = failure.steps.length >> 1; size > 1; size >>= 1) yield* removeChunks(size);
  let hasShrunk = true;
  while (hasShrunk) hasShrunk = (yield* removeChunks(1)) || (yield* removePair());
  return { failure, runCount, exhaustedBudget };
}
