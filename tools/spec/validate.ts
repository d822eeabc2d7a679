/** Runs one simulator seed, and validates every step of every core against the specification. */
import { inspect } from "node:util";
import type { Violation } from "@raftarium/checker";
import { createRaft, type Input, type Raft, type RaftOptions } from "@raftarium/raft";
import { nodeCountOf, simulate } from "@raftarium/simulator";
import type { Specification } from "./specification.ts";
import { CoreTrace, type SpecMismatch } from "./trace.ts";
import { formatValue } from "./values.ts";

/** The duration of a seed in `pnpm simulate`. */
const SIMULATED_SECONDS = 20;

export interface TraceRejection extends SpecMismatch {
  /** The position of the step among the steps of all cores in the run, counted from 1. */
  readonly step: number;
  readonly nodeId: number;
  /** The step's input, or null if the node has just started. */
  readonly input: Input | null;
}

export interface TraceValidation {
  readonly seed: number;
  readonly stepCount: number;
  readonly rejection: TraceRejection | null;
  /** A violation that the simulator's own checks found first. The trace ends there. */
  readonly violation: Violation | null;
}

export interface ValidationOptions {
  /** The core to validate, which may have a planted bug. */
  readonly createRaft?: typeof createRaft | undefined;
  /** Is called after each step that the specification allows. */
  readonly onStep?: (trace: CoreTrace) => void;
}

export function validateSeed(
  spec: Specification,
  seed: number,
  { createRaft: createCore = createRaft, onStep }: ValidationOptions = {},
): TraceValidation {
  let stepCount = 0;
  let rejection = null as TraceRejection | null;

  function createValidated(options: RaftOptions): Raft {
    const raft = createCore(options);
    const trace = new CoreTrace(spec, raft, options);
    const recordStep = (input: Input | null, mismatch: SpecMismatch | null): void => {
      stepCount += 1;
      if (mismatch === null) return onStep?.(trace);
      rejection ??= { ...mismatch, step: stepCount, nodeId: options.id, input };
      // The simulator ends a run in which a node throws.
      throw new Error("the specification does not allow this step");
    };
    recordStep(null, trace.checkStart());
    return {
      ...raft,
      step(input) {
        const effects = raft.step(input);
        recordStep(input, trace.checkStep(input, effects));
        return effects;
      },
    };
  }

  const { violation } = simulate({
    seed,
    nodeCount: nodeCountOf(seed),
    seconds: SIMULATED_SECONDS,
    sabotage: { createRaft: createValidated },
    checksCauses: false,
  });
  return { seed, stepCount, rejection, violation: rejection === null ? violation : null };
}

export function describeRejection(seed: number, rejection: TraceRejection): string {
  const { step, nodeId, input, actions, rule, differences } = rejection;
  const inputText = inspect(input, { depth: 3, breakLength: Infinity, maxArrayLength: 8 });
  return [
    `Seed ${seed}, step ${step}: node ${nodeId} breaks the rule "${rule}".`,
    `  input:   ${input === null ? "none, because the node has just started" : inputText}`,
    ...actions.map((action) => `  action:  ${formatValue(action)}`),
    ...differences.map(
      ({ field, specified, found }) =>
        `  differs: ${field} is ${found} in the core, and ${specified} in the specification`,
    ),
  ].join("\n");
}
