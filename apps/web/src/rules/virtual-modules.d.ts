/** Declares the module that bin/rule-code.ts generates. */
declare module "virtual:rule-code" {
  import type { RuleCode } from "@raftarium/lessons/rules";

  const code: Record<"rules" | "decisions", Record<string, readonly RuleCode[]>>;
  export default code;
}
