/** Declares the module that bin/rule-code.ts generates. */
declare module "virtual:rule-code" {
  import type { ExtractedCode } from "@raftarium/lessons/rules";

  const code: ExtractedCode;
  export default code;
}
