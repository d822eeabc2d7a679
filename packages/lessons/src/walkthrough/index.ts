/**
 * Derives the walkthrough of one line of the story: the decisions that led to its outcome, each with
 * its rule and the values that the node compared. A selector for each kind of line picks the
 * decisions from the traced observations, and join.ts turns them into steps.
 */
export { WalkthroughBuilder, type Walkthrough } from "./builder.ts";
export { CauseFinder, linesAround, positionOf, type Cause } from "./cause.ts";
export type { CodeName } from "../rules/code-locations.ts";
export type { Comparison, Operand, StepMessage } from "../rules/evidence.ts";
export { failedCheckLineOf } from "./failed-check.ts";
export type { WalkthroughStep } from "./join.ts";
