/** Parses the output of any Raft implementation into runs, observations and findings. */
export { createReader, type RaftLogReader, type ReaderOptions } from "./reader.ts";
export {
  endingLabelOf,
  explainInconclusive,
  findingAt,
  formatCheckedParts,
  formatMissingOutput,
  isUnexplained,
  listSuspicions,
  mainFinding,
  verdictOf,
  type Verdict,
} from "./verdict.ts";
export type * from "./run.ts";
export { withoutEvents } from "./without-events.ts";
export { LineSplitter } from "./line-splitter.ts";
export { formatMappings, parseMappings, type NameMappings } from "./vocabulary.ts";
export { RULE_STATEMENTS } from "./rules/statements.ts";
export { formatSourceLines } from "./explain/source-lines.ts";
