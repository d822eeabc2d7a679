/** Relates the rules of Raft to the source code that implements them. */
import type { ClusterView } from "@raftarium/observer";
import { REMOVABLE_RULES, VARIANTS } from "@raftarium/sim-cluster/variants";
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
  /** True if the user has changed the function. It then has no marks, because any line may not run. */
  readonly isEdited?: true;
}

/** The functions of each rule, or of each kind of decision with the callers first. */
export type Listings = Record<string, readonly RuleCode[]>;

export interface ExtractedCode extends Record<"rules" | "decisions", Listings> {
  /** The functions of the core that the user has changed or added. */
  readonly edits: readonly RuleCode[];
}

/** Returns the functions to show for a rule, or for one step under it. */
export function functionsOf(
  { rules, decisions }: ExtractedCode,
  rule: RuleName,
  step?: { readonly code: string | undefined; readonly isBroken: boolean },
): readonly RuleCode[] {
  if (step?.code === undefined) return rules[rule] ?? [];
  const functions = decisions[step.code] ?? [];
  const editedAt = functions.findIndex(({ isEdited }) => isEdited);
  // An edited function may no longer call those after it.
  if (editedAt >= 0) return functions.filter(({ isEdited }, at) => at < editedAt || isEdited);
  if (!step.isBroken) return functions;
  // The edit that broke the rule is elsewhere, so the path through these functions is unknown.
  return functions.map((each) => ({
    ...each,
    rows: each.rows.map(({ text, line }) => ({ text, line })),
  }));
}

/** One function implements both of these rules, so a variant that lacks either replaces it. */
const LOG_COMPARISON: readonly RuleName[] = ["up-to-date", "terms-first"];

/** Returns false if the nodes lack the rule, or belong to another implementation of Raft. */
export function runsCodeOf({ nodes }: ClusterView, rule: RuleName | undefined): boolean {
  // The output of another Raft says nothing about disks.
  if (!nodes.some(({ program, diskBytes }) => program === undefined && diskBytes > 0)) return false;
  const affected = rule && LOG_COMPARISON.includes(rule) ? LOG_COMPARISON : [rule];
  return !REMOVABLE_RULES.some(
    (each) => affected.includes(each) && nodes.some(({ bug }) => bug === VARIANTS[each].bug),
  );
}
