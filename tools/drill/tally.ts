/** Counts the results of a variant's drills, and decides whether they are the expected ones. */

/** The part of the drill's JSON report that the campaign reads. */
export interface Report {
  readonly verdict: string;
  readonly findings: readonly { readonly kind: string; readonly severity: string }[];
}

export interface DrillTally {
  /** The runs that reported the variant's bug. */
  readonly foundCount: number;
  /** The runs that reported a failure other than the variant's bug. */
  readonly failureCount: number;
  /** The runs that produced no report, or whose verdict was inconclusive. */
  readonly inconclusiveCount: number;
  /** Maps each other kind of finding to the number of runs that reported it. */
  readonly otherKinds: ReadonlyMap<string, number>;
  /** True if every run found the bug or, for a correct variant, finished without a failure. */
  readonly isExpected: boolean;
}

/**
 * @param bug the kind of finding that the variant must cause, or null for a correct variant
 * @param reports one for each run, or null if the run produced none
 */
export function tallyReports(bug: string | null, reports: readonly (Report | null)[]): DrillTally {
  const otherKinds = new Map<string, number>();
  let [foundCount, failureCount, inconclusiveCount] = [0, 0, 0];
  for (const report of reports) {
    const findings = report?.findings ?? [];
    const others = findings.filter(({ kind }) => kind !== bug);
    if (others.length < findings.length) foundCount += 1;
    if (others.some(({ severity }) => severity === "failure")) failureCount += 1;
    if (report === null || report.verdict === "inconclusive") inconclusiveCount += 1;
    for (const kind of new Set(others.map((finding) => finding.kind))) {
      otherKinds.set(kind, (otherKinds.get(kind) ?? 0) + 1);
    }
  }
  const isExpected =
    bug === null ? failureCount + inconclusiveCount === 0 : foundCount === reports.length;
  return { foundCount, failureCount, inconclusiveCount, otherKinds, isExpected };
}
