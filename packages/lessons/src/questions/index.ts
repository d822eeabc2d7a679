/**
 * Questions about logs: their definition (`question.ts`), their computed answers (`solve.ts`) and
 * their generator (`practice.ts`). Demonstrations need the simulator, so the referee provides them.
 */
export type { Demonstration, Frame } from "./demonstrate.ts";
export { fail, GAP, latestTermOf, logLinesOf, type Log, type Logs } from "./logs.ts";
export { practiceQuestionOf } from "./practice.ts";
export * from "./question.ts";
export { solveQuestion, UncertainAnswerError } from "./solve.ts";
