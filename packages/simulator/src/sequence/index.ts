/**
 * Tests a user's state machine with a sequence of commands, without a cluster. A cluster's run spends
 * its time on Raft and applies about 30 commands, which is too few for most bugs of an application.
 */
export { exhaustionOf, locationOf } from "../custom/errors.ts";
export { generateSequence } from "./generate.ts";
export { compareWithPlain } from "./plain-comparison.ts";
export { reduceSequence } from "./reduce.ts";
export type { Reduction } from "./reduce.ts";
export { replaySequence } from "./run.ts";
export type { SequenceOutcome } from "./run.ts";
export { commandCountOf, matchFailure } from "./steps.ts";
export type { Sequence, SequenceFailure, SequenceStep } from "./steps.ts";
export type { TranscribedStep, Transcript } from "./transcript.ts";
