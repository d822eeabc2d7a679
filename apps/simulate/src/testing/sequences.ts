/** Finds and reduces failing sequences in tests. */
import {
  reduceSequence,
  replaySequence,
  type SimulatedStateMachine,
  type Reduction,
  type SequenceFailure,
  type SequenceOutcome,
  type Transcript,
} from "@raftarium/machine-testing";

export function firstFailure(
  runSeed: (seed: number) => SequenceOutcome | SequenceFailure | null,
): SequenceFailure {
  for (let seed = 1; seed <= 20; seed += 1) {
    const outcome = runSeed(seed);
    if (outcome?.violation) return { ...outcome, violation: outcome.violation };
  }
  throw new Error("expected a seed to fail, but 20 seeds passed");
}

export function reduceFailure(
  machine: SimulatedStateMachine,
  failure: SequenceFailure,
  runsMax = 5000,
): Reduction & SequenceFailure["violation"] & Transcript {
  const search = reduceSequence(failure, runsMax);
  let next = search.next();
  while (next.done !== true)
    next = search.next(replaySequence(machine, { ...failure, steps: next.value.steps }, false));
  const { violation, transcript } = replaySequence(machine, next.value.failure, true);
  return { ...next.value, ...violation!, ...transcript! };
}
