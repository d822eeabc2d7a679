/** Selects the most important finding of a run. */
import type { Finding, Run } from "./run.ts";

/**
 * Returns the finding to show first, or null if there is none. An invariant violation takes
 * precedence over a liveness problem.
 */
export function mainFinding({ findings }: Run): Finding | null {
  return findings.find(({ kind }) => kind === "promise") ?? findings[0] ?? null;
}
