/** Summarizes the results of the checks: the verdict, and the most important finding. */
import type { Finding, Run } from "./run.ts";

/**
 * Returns the finding to show first, or null if there is none. An invariant violation takes
 * precedence over a liveness problem.
 */
export function mainFinding({ findings }: Pick<Run, "findings">): Finding | null {
  return findings.find(({ kind }) => kind === "promise") ?? findings[0] ?? null;
}

/**
 * Returns the finding that a link selects: the one with `name` that is nearest to `atUs`, or without
 * a name, the main one at exactly that time. The default is the run's main finding.
 */
export function findingAt(run: Run, atUs: number, name: string | null): Finding | null {
  const findings = run.findings
    .filter((finding) => (name === null ? finding.atUs === atUs : finding.name === name))
    .toSorted((a, b) => Math.abs(a.atUs - atUs) - Math.abs(b.atUs - atUs));
  return (name === null ? mainFinding({ findings }) : findings[0]) ?? mainFinding(run);
}

/** Returns the note that qualifies a pass, or an empty string if the run's output is complete. */
export function formatMissingOutput({ missing }: Run): string {
  if (missing.length === 0) return "";
  return `Some rules were not checked, because the output lacks ${missing.join(", and ")}.`;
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
