/** The result of a drill. Its JSON form is public: see docs/reference/drill.md. */
import type { DrillProblem } from "../process/hooks.ts";
import type { DrillFinding, UsageProfile, ScenarioResult } from "../scenarios/index.ts";

export interface ReportedLine {
  /** The time since the start of the recording. */
  readonly atSeconds: number;
  readonly stream: "stdout" | "stderr";
  readonly text: string;
}

export interface ReportedFinding extends Omit<DrillFinding, "atUs"> {
  /** True if `--allow` accepts the finding, so that it does not fail the drill. */
  readonly allowed: boolean;
  readonly scenario: string;
  /** The 1-based number of the scenario's repetition. */
  readonly run: number;
  /** The time since the start of the recording. */
  readonly atSeconds: number;
  /** The link to the finding. It works while `raftarium drill --open` serves the recording. */
  readonly url: string;
  /** The program's output around the time of the finding. */
  readonly output: readonly ReportedLine[];
}

/** One run of one scenario. */
export interface ScenarioRow extends Pick<
  ScenarioResult,
  "status" | "reason" | "title" | "outageMs" | "durationMs"
> {
  readonly name: string;
  readonly run: number;
  readonly findings: readonly ReportedFinding[];
}

export interface DrillReport {
  /** The command as the user gave it, with its placeholders. */
  readonly command: readonly string[];
  readonly strict: boolean;
  readonly repeat: number;
  readonly startedAt: string;
  readonly durationMs: number;
  /**
   * The host's mean load average per CPU core. Above `BUSY_HOST_LOAD`, a busy loop in the program is
   * harder to detect.
   */
  readonly load: number;
  /** The program's watches, leases and locks, or null if it never became steady. */
  readonly profile: UsageProfile | null;
  /** Failures outside the scenarios, each of which makes the drill inconclusive. */
  readonly problems: readonly DrillProblem[];
  /** The gaps in what the drill has tested. They do not affect the verdict. */
  readonly notes: readonly string[];
  readonly rows: readonly ScenarioRow[];
  /** The absolute path of the recording, or null if none was saved. */
  readonly recording: string | null;
}

export const BUSY_HOST_LOAD = 1;

export type Verdict = "passed" | "failed" | "inconclusive";

export const EXIT_CODES: Readonly<Record<Verdict, number>> = {
  passed: 0,
  failed: 1,
  inconclusive: 2,
};

export function isFailing({ severity, allowed }: ReportedFinding, strict: boolean): boolean {
  return !allowed && (severity === "failure" || strict);
}

export function findingsOf({ rows }: Pick<DrillReport, "rows">): readonly ReportedFinding[] {
  return rows.flatMap(({ findings }) => findings);
}

/**
 * Returns the verdict. Without a failing finding, a drill passes if it exercised at least one
 * scenario, no scenario was inconclusive, and no problem occurred outside the scenarios.
 */
export function verdictOf(report: DrillReport): Verdict {
  if (findingsOf(report).some((finding) => isFailing(finding, report.strict))) return "failed";
  const exercised = report.rows.filter(({ status }) => status !== "not-exercised");
  const isComplete = exercised.every(({ status }) => status !== "inconclusive");
  return exercised.length > 0 && isComplete && report.problems.length === 0
    ? "passed"
    : "inconclusive";
}

export function formatJson(report: DrillReport): string {
  const { rows, ...rest } = report;
  const json = {
    version: 1,
    verdict: verdictOf(report),
    ...rest,
    scenarios: rows.map(({ findings, ...row }) => ({
      ...row,
      kinds: findings.map(({ kind }) => kind),
    })),
    findings: findingsOf(report),
  };
  return `${JSON.stringify(json, null, 2)}\n`;
}
