/** Lists the rules of Raft, and traces which rule determined each action of a node in a run. */
export type { Decision } from "./decision.ts";
export { RULES, type Rule, type RuleName } from "./rules.ts";
export { RuleTracer } from "./tracer.ts";
