/** Chooses the headline of a moment, for the page and for saved pictures. */
import { clusterSummaryOf, headlineOf, richText, type TextSpan } from "@raftarium/narration";
import { currentViolationOf, type ClusterView } from "@raftarium/observer";
import { withoutSymbols, type Direction } from "./direction.ts";

export function pageHeadlineOf(
  view: ClusterView,
  direction: Direction,
): { readonly spans: readonly TextSpan[]; readonly isBroken: boolean } {
  const { expectsViolations } = direction.view ?? {};
  const declared = direction.view?.headlineOf?.(view);
  const directed = direction.hasAllControls ? null : direction.view;
  const told =
    expectsViolations === true
      ? { ...view, violations: [] }
      : withoutSymbols(view, directed?.hidden);
  const summaryOf = directed === null ? clusterSummaryOf : headlineOf;
  return {
    spans: declared === undefined ? summaryOf(told) : richText`${declared}`,
    isBroken: currentViolationOf(told) !== undefined,
  };
}
