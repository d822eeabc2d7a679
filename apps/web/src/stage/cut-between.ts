/** Builds the link faults that dragging and the menus inject. */
import { CUT } from "@raftarium/faults";
import type { LinkView } from "@raftarium/observer";

/** Returns cut faults for both directions of a link. */
export function cutBetween(a: number, b: number): readonly LinkView[] {
  return [
    { ...CUT, source: a, target: b },
    { ...CUT, source: b, target: a },
  ];
}
