/** Relates the rules of Raft to the source code that implements them. */
import type { ClusterView } from "@raftarium/observer";
import { REMOVABLE_RULES, VARIANTS } from "@raftarium/simulator/variants";
import type { RuleName } from "./rules.ts";

export interface RuleCode {
  /** The file, relative to the root of the repository. */
  readonly path: string;
  readonly line: number;
  readonly text: string;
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
