/** Relates the rules of Raft to the source code that implements them. */
import type { ClusterView } from "@raftarium/observer";
import { REMOVABLE_RULES, VARIANTS } from "@raftarium/simulator/variants";
import type { RuleName } from "./rules.ts";

/** A line of code, or a whole comment. */
export interface CodeRow {
  readonly text: string;
  readonly line: number;
  /** The length of the marked beginning of `text`, if the line decides. */
  readonly markLength?: number;
  /** True if the row is hidden until the user asks for the whole function. */
  readonly isFolded?: true;
}

/** A function with its doc comment. */
export interface RuleCode {
  /** The file, relative to the root of the repository. */
  readonly path: string;
  readonly line: number;
  readonly rows: readonly CodeRow[];
}

/** One function implements both of these rules, so a variant that lacks either replaces it. */
const LOG_COMPARISON: readonly RuleName[] = ["up-to-date", "terms-first"];

/** Returns false if the nodes lack the rule, or belong to another implementation of Raft. */
export function runsCodeOf({ nodes }: ClusterView, rule: RuleName): boolean {
  // The output of another Raft says nothing about disks.
  if (!nodes.some(({ program, diskBytes }) => program === undefined && diskBytes > 0)) return false;
  const affected = LOG_COMPARISON.includes(rule) ? LOG_COMPARISON : [rule];
  return !REMOVABLE_RULES.some(
    (each) => affected.includes(each) && nodes.some(({ bug }) => bug === VARIANTS[each].bug),
  );
}
