/** Adjusts the verdict for a history that may be incomplete. */
import type { LinearizabilityResult } from "./check.ts";

/**
 * Downgrades an `illegal` verdict to `unknown` if the history may be missing writes, since a
 * missing write could explain the violation.
 *
 * @param doubts reasons why the history may be incomplete, each a clause that can follow "but". If
 *   there are none, the result is returned unchanged.
 */
export function downgradeIfIncomplete(
  result: LinearizabilityResult,
  doubts: readonly string[],
): LinearizabilityResult {
  if (result.verdict !== "illegal" || doubts.length === 0) return result;
  const sentence = `the recorded history is not linearizable, but ${doubts.join("; ")}`;
  const none = { window: [], isSmallest: false, impossible: null };
  const { visitedCount, groups } = result;
  return { visitedCount, groups, ...none, verdict: "unknown", explanation: sentence, sentence };
}
