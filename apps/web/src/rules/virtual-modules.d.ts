/** Declares the module that bin/rule-code.ts generates. */
declare module "virtual:rule-code" {
  import type { RuleCode, RuleName } from "@raftarium/lessons/rules";

  const code: Partial<Record<RuleName, RuleCode>>;
  export default code;
}
