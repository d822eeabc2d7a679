/** Arranges the findings of a run for display. */
import type { Finding, Run } from "@raftarium/see";

export interface FindingGroup {
  readonly first: Finding;
  /** The later findings with the same name and source lines. */
  readonly similar: readonly Finding[];
}

/** Groups the findings that probably have the same cause, in order of first appearance. */
export function groupFindings(findings: readonly Finding[]): readonly FindingGroup[] {
  const groups = new Map<string, { first: Finding; similar: Finding[] }>();
  for (const finding of findings) {
    const key = `${finding.kind} ${finding.name} ${finding.source?.lines}`;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { first: finding, similar: [] });
    else group.similar.push(finding);
  }
  return [...groups.values()];
}

const SPAN_US_MIN = 2000;
/** Widens the time span, to leave a margin after the finding and before its first step. */
const SPAN_FACTOR = 1.4;

/**
 * Returns the time span in which the time diagram shows all steps that led to a finding. If no step
 * is a message, it also shows the last round of requests, or else the run from its start.
 */
export function findingTimeSpanUs(
  { steps, atUs }: Finding,
  run: Pick<Run, "nodes" | "firstUs">,
  requestTimesUs: readonly number[],
): number {
  const peerCount = Math.max(1, run.nodes.length - 1);
  const contextUs = steps.some(({ messageId }) => messageId !== undefined)
    ? atUs
    : (requestTimesUs.filter((us) => us < atUs).at(-peerCount) ?? run.firstUs);
  const firstUs = Math.min(contextUs, ...steps.map((step) => step.atUs));
  return Math.max(SPAN_US_MIN, SPAN_FACTOR * (atUs - firstUs));
}
