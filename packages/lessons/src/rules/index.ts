/** The rules of Raft, and which of them decided each step of a run. */
export type { Decision } from "./decision.ts";
export { RULES, type Rule, type RuleName } from "./rules.ts";
export { RuleTracer } from "./tracer.ts";
