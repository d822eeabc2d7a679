/**
 * State machines made of ordinary values. `defineStateMachine(spec).create()` returns a byte-level
 * `StateMachine`, which takes `encodeValue(command)` and returns bytes for `decodeOutcome`. The
 * answers to its queries are for `decodeValue`.
 */
export { defineStateMachine, isStateMachineDefinition, isStateMachineName } from "./define.ts";
export type {
  ApplyContext,
  DefinedStateMachine,
  SeededRandom,
  StateMachineDefinition,
  StateMachineSpec,
} from "./define.ts";
export { readStateMachineModule } from "./module.ts";
export type { StateMachineModule } from "./module.ts";
export { formatValue } from "./display.ts";
export { decodeOutcome, decodeValue, encodeValue } from "./encoding.ts";
export type { CommandOutcome, Rejection } from "./encoding.ts";
