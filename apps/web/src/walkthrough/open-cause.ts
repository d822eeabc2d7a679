/** Opens the walkthrough at a violation's failed check or cause, or else shows its moment. */
import { failedCheckLineOf, linesAround, positionOf } from "@raftarium/lessons/walkthrough";
import { capitalized, invariantName, sentences } from "@raftarium/narration";
import { currentViolationOf } from "@raftarium/observer";
import { seekTo } from "../state/seek.ts";
import type { Timeline } from "../state/timeline.ts";
import { showNotice } from "../state/ui.ts";
import { walkthroughStore } from "../state/walkthrough.ts";
import { loadCause, loadWalkthrough } from "./load.ts";

/** @param id the `data-line` of the element that gets the focus back. */
export async function openCause(
  timeline: Timeline,
  id: string,
  signal: AbortSignal,
): Promise<void> {
  const { view } = timeline.getState();
  const shown = currentViolationOf(view);
  if (shown === undefined) return;
  // A check can fail before any step breaks a rule, as for a vote that is not yet forgotten.
  const firstOfEach = [shown, ...view.violations].filter(
    ({ invariant }, at, all) => at === all.findIndex((each) => each.invariant === invariant),
  );
  for (const violation of firstOfEach) {
    const cause = await loadCause(timeline, violation, signal);
    const failed = failedCheckLineOf(violation, cause);
    if (failed !== null) return walkthroughStore.change({ line: { ...failed, id } });
    if (cause === null) continue;
    const note = sentences(
      `This step led to a violation: ${invariantName(violation.invariant)}`,
      capitalized(violation.explanation),
    ).join(" ");
    for (const line of linesAround(cause, timeline.recording().story, view)) {
      const { steps } = await loadWalkthrough(timeline, line.subject, signal);
      if (positionOf(cause, steps) >= 0)
        return walkthroughStore.change({ line: { ...line, id, note, cause } });
    }
  }
  seekTo(timeline, shown.atUs);
  showNotice(
    "No recorded step that broke a rule explains this violation. The page shows the moment at which it was detected.",
  );
}
