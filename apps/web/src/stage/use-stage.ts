/** Computes the static part of the scene once per view, for both React and the canvas. */
import type { ClusterView } from "@raftarium/observer";
import { stageOf, type Size, type Stage } from "@raftarium/scene";
import { isSame, useTimeline } from "../state/hooks.ts";

export type StageFor = (view: ClusterView, size: Size) => Stage;

/** Returns a function that memoizes the last stage, so that all callers in a frame share it. */
export function createStageFor(): StageFor {
  let last: { readonly view: ClusterView; readonly size: Size; readonly stage: Stage } | null =
    null;
  return (view, size) => {
    // The stage does not depend on the messages in flight.
    const same =
      last !== null &&
      last.size === size &&
      last.view.nodes === view.nodes &&
      last.view.links === view.links;
    if (last === null || !same) last = { view, size, stage: stageOf(view, size) };
    return last.stage;
  };
}

/** Returns the current stage. The object's identity is stable while its content is unchanged. */
export function useStage(stageFor: StageFor, size: Size): Stage {
  return useTimeline(
    ({ view }) => stageFor(view, size),
    (a, b) => a.links === b.links && a.layout === b.layout && isSame(a.nodes, b.nodes),
  );
}
