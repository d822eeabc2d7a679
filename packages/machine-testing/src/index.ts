/**
 * Tests a user's state machine without a cluster. `testMachine` runs a definition in a unit test, and
 * `generateSequence` searches for a sequence of commands on which it fails. A cluster's run spends its
 * time on Raft and applies about 30 commands, which is too few for most bugs of an application.
 */
export { exhaustionOf, locationOf } from "./errors.ts";
export { Executions } from "./executions.ts";
export {
  EPOCH_MS,
  TIMER_JUMP_MS_MAX,
  createVirtualHost,
  formatThrownValue,
  latestVersionOf,
  overridesForCustomMachine,
} from "./machine.ts";
export type { SimulatedStateMachine, VirtualHost } from "./machine.ts";
export type { ObservedMachine } from "./observed-machine.ts";
export { COMMAND_COUNTER_NAMES, ReplicaChecker } from "./replica-checker.ts";
export type { Execution, ReplicaCheckerPorts, StepListener } from "./replica-checker.ts";
export { generateSequence } from "./sequence/generate.ts";
export { compareWithPlain } from "./sequence/plain-comparison.ts";
export { reduceSequence } from "./sequence/reduce.ts";
export type { Reduction } from "./sequence/reduce.ts";
export { replaySequence } from "./sequence/run.ts";
export type { SequenceOutcome } from "./sequence/run.ts";
export { commandCountOf, matchFailure } from "./sequence/steps.ts";
export type { Sequence, SequenceFailure, SequenceStep, StepContext } from "./sequence/steps.ts";
export type { TranscribedStep, Transcript } from "./sequence/transcript.ts";
export { testMachine } from "./test-machine.ts";
export type { TestMachine, TestMachineOptions } from "./test-machine.ts";
