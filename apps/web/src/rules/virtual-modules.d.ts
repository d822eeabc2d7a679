/** Declares the module that bin/rule-code.ts generates. */
declare module "virtual:rule-code" {
  import type { Listings } from "@raftarium/lessons/rules";

  const code: Record<"rules" | "decisions", Listings>;
  export default code;
}
