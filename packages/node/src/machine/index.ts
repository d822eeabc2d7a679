/**
 * State machines made of ordinary values. `defineStateMachine(spec).create()` returns a byte-level
 * `StateMachine`, which takes `encodeValue(command)` and returns bytes for `decodeOutcome`. The
 * answers to its queries are for `decodeValue`.
 */
export { defineStateMachine, isStateMachineDefinition, isStateMachineName } from "./define.ts";
export type { StateMachineDefinition } from "./define.ts";
export type { DefinedReplica } from "./defined-replica.ts";
export type { DefinedStateMachine, StateMachineSpec } from "./spec.ts";
export type { ApplyContext, SeededRandom } from "../apply-context.ts";
export type { CommandContext, MigrationContext, PendingTimer } from "../apply-context.ts";
export { encodeTimerCommand } from "./timers.ts";
export type { Timer, TimerQueue } from "../replica/versions.ts";
export { readStateMachineModule, requireStateHash } from "./module.ts";
export type { StateMachineModule } from "./module.ts";
export { MISSING_METHOD, isProgrammingError } from "./bugs.ts";
export { decodeAnswer } from "./answers.ts";
export { findDifference } from "./difference.ts";
export { checkInitialState, listInitialFields } from "./initial-state.ts";
export { createTemporalClock } from "./logged-globals.ts";
export { wrapSecureRandom } from "./secure-random.ts";
export { formatValue } from "./display.ts";
export { decodeOutcome, decodeValue, encodeValue, isRejection } from "./encoding.ts";
export type { CommandOutcome, CommandRejection } from "./encoding.ts";
export { withFakeDateAdvice } from "./values.ts";
export { describeViolation } from "./violation.ts";
