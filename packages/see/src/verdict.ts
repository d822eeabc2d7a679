/** Summarizes the results of the checks: the verdict, and the most important finding. */
import { INVARIANTS } from "@raftarium/checker";
import { formatList } from "@raftarium/observer";
import { ALL_LOGS } from "./checks/missing-output.ts";
import { RULE_STATEMENTS } from "./rules/statements.ts";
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

/** Returns the note that qualifies a verdict, or an empty string if the run's output is complete. */
export function formatMissingOutput({ missing, unordered = [] }: Run): string {
  const notes = [
    missing.length > 0 &&
      `Some rules were not checked, because the output lacks ${missing.join(", and ")}.`,
    unordered.length > 0 &&
      `The clocks of several files prove no order, so these violations may be hidden: ${unordered.join("; ")}. To check them, let all nodes and clients append to one file while they run.`,
  ];
  return notes.filter(Boolean).join(" ");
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

/**
 * Returns the verdict on a set of runs that have ended.
 *
 * @param hasFailed true if the program has failed, possibly outside all runs.
 */
export function verdictOf(runs: readonly Run[], hasFailed = false): Verdict {
  if (runs.some((run) => mainFinding(run)?.kind === "promise")) return "violation";
  return explainInconclusive(runs, hasFailed) === null ? "no violation" : "inconclusive";
}

/** Returns the names of the invariants and rules that runs without a violation may have broken. */
export function listSuspicions(runs: readonly Run[]): readonly Finding["name"][] {
  const names = new Set(runs.flatMap(({ findings }) => findings.map(({ name }) => name)));
  return [...names].filter((name) => name in INVARIANTS || name in RULE_STATEMENTS);
}

const but = (reason: string): string => `no violation was found, but ${reason}`;

/** Returns why runs without a violation do not pass, or null if they do. */
export function explainInconclusive(runs: readonly Run[], hasFailed: boolean): string | null {
  if (runs.some(({ skipped }) => skipped.length > 0))
    return but("part of the output could not be checked");
  if (!runs.some(({ isChecked }) => isChecked))
    return "no node printed a state event, so nothing was checked";
  if (hasFailed || runs.some(({ outcome }) => outcome === "failed")) return but("a test failed");
  if (runs.some(({ findings }) => findings.some(({ name }) => name === "panic")))
    return but("the program panicked");
  const kinds = new Set(runs.map(({ evidence }) => evidence));
  if (kinds.has("lacking")) return but("a pass needs logs, messages and the state of every node");
  return kinds.has("sufficient") ? null : but("no node became leader in this output");
}

/** Says what was in order in runs without a violation, or returns null if that is not known. */
export function formatCheckedParts(runs: readonly Run[]): string | null {
  const withState = runs.filter(({ nodes, isChecked }) => isChecked && nodes.length > 0);
  if (withState.length === 0 || runs.some(({ skipped }) => skipped.length > 0)) return null;
  if (listSuspicions(runs).length > 0) return null;
  const parts = ["elections"];
  if (withState.some(({ missing }) => !missing.includes(ALL_LOGS))) parts.push("logs");
  if (withState.some(({ known }) => known.messages)) parts.push("messages");
  return `The printed ${formatList(parts)} are in order: they break none of Raft's safety rules.`;
}
