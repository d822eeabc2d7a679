/** Chooses the headline of a moment, for the page and for saved pictures. */
import { clusterSummaryOf, headlineOf, richText, type TextSpan } from "@raftarium/narration";
import {
  currentViolationOf,
  type AvailabilityHistory,
  type ClusterView,
} from "@raftarium/observer";
import { withoutSymbols, type Direction } from "./direction.ts";

export function pageHeadlineOf(
  view: ClusterView,
  direction: Direction,
  history: AvailabilityHistory,
): { readonly spans: readonly TextSpan[]; readonly isBroken: boolean } {
  const { expectsViolations } = direction.view ?? {};
  const declared = direction.view?.headlineOf?.(view);
  const directed = direction.hasAllControls ? null : direction.view;
  const told =
    expectsViolations === true
      ? { ...view, violations: [] }
      : withoutSymbols(view, directed?.hidden);
  // A lesson's outages are its own doing, even while it shows all controls.
  const summarize = (): readonly TextSpan[] =>
    directed === null
      ? clusterSummaryOf(told, direction.view === null ? history : undefined)
      : headlineOf(told);
  return {
    spans: declared === undefined ? summarize() : richText`${declared}`,
    isBroken: currentViolationOf(told) !== undefined,
  };
}
