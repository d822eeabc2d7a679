/**
 * The display names of fault kinds. The kinds are part of the released JSON output and fault
 * schedules, so they keep their wording. A kind that is not listed is displayed as it is.
 */
import type { FaultKind } from "./swarm-settings.ts";

const DISPLAY_NAMES: ReadonlyMap<string, string> = new Map<FaultKind, string>([
  ["bridge", "bridge partition"],
  ["campaign", "forced election"],
  ["copy", "copied directory"],
  ["late handover", "delayed leadership transfer"],
  ["leader hears late", "delayed leader inbox"],
  ["move", "address change"],
  ["ring", "ring partition"],
  ["second founder", "duplicate bootstrap"],
  ["transfer", "leadership transfer"],
]);

/** Returns the name under which reports show this kind of fault. */
export function faultName(kind: string): string {
  return DISPLAY_NAMES.get(kind) ?? kind;
}
