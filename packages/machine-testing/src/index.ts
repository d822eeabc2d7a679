/**
 * Tests a user's state machine with a sequence of commands, without a cluster. A cluster's run spends
 * its time on Raft and applies about 30 commands, which is too few for most bugs of an application.
 */
export { exhaustionOf, locationOf } from "./errors.ts";
export { generateSequence } from "./sequence/generate.ts";
export { compareWithPlain } from "./sequence/plain-comparison.ts";
export { reduceSequence } from "./sequence/reduce.ts";
export type { Reduction } from "./sequence/reduce.ts";
export { replaySequence } from "./sequence/run.ts";
export type { SequenceOutcome } from "./sequence/run.ts";
export { commandCountOf, matchFailure } from "./sequence/steps.ts";
export type { Sequence, SequenceFailure, SequenceStep } from "./sequence/steps.ts";
export type { TranscribedStep, Transcript } from "./sequence/transcript.ts";
