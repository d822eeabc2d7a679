/** Summarizes the results of the checks: the verdict, and the most important finding. */
import type { Finding, Run } from "./run.ts";

/**
 * Returns the finding to show first, or null if there is none. An invariant violation takes
 * precedence over a liveness problem.
 */
export function mainFinding({ findings }: Run): Finding | null {
  return findings.find(({ kind }) => kind === "promise") ?? findings[0] ?? null;
}

/** Returns true if a test failed, and neither a finding nor unreadable output accounts for that. */
export function isUnexplained({ outcome, findings, skipped }: Run): boolean {
  return outcome === "failed" && findings.length + skipped.length === 0;
}

/** Returns the label of a failed test without a finding. Its `ending` has the details. */
export function endingLabelOf({ isLeaderWaiting = false }: Run): string {
  return isLeaderWaiting ? "leader correctly waits" : "not explained";
}

export type Verdict = "violation" | "inconclusive" | "no violation";

/** Returns the verdict on a set of runs. They pass only if all of their events were checked. */
export function verdictOf(runs: readonly Run[]): Verdict {
  if (runs.some((run) => mainFinding(run)?.kind === "promise")) return "violation";
  const isComplete = runs.every(({ skipped }) => skipped.length === 0);
  return isComplete && runs.some(({ isChecked }) => isChecked) ? "no violation" : "inconclusive";
}
