/** Prepares a history for tests that call the search directly. */
import type { Operation } from "../history.ts";
import { partitionHistory, toGroup, type KeyGroup } from "../steps.ts";

export function keyGroupsOf(history: readonly Operation[]): readonly KeyGroup[] {
  return partitionHistory(history).map(toGroup);
}
