/** Lists the rules of Raft, and traces which rule determined each action of a node in a run. */
export {
  functionsOf,
  runsCodeOf,
  type CodeRow,
  type ExtractedCode,
  type Listings,
  type RuleCode,
} from "./code.ts";
export type { RuleDecision } from "./decision.ts";
export { RAFT_RULES, type RaftRule, type RuleName } from "./rules.ts";
export { RuleTracer } from "./tracer.ts";
