/**
 * Computes the static part of the cluster drawing once per cluster view, and shares it between
 * React and the canvas.
 */
import type { ClusterView } from "@raftarium/observer";
import { stageOf, type Size, type Stage } from "@raftarium/scene";
import { isJsonEqual, useTimeline } from "../state/hooks.ts";

export type StageComputer = (view: ClusterView, size: Size) => Stage;

/**
 * Returns a function that computes the cluster drawing and caches the last result, so that all
 * callers in a frame share it.
 */
export function createStageComputer(): StageComputer {
  let last: { readonly view: ClusterView; readonly size: Size; readonly stage: Stage } | null =
    null;
  return (view, size) => {
    if (last?.view !== view || last.size !== size)
      last = { view, size, stage: stageOf(view, size) };
    return last.stage;
  };
}

/**
 * Returns the static part of the current cluster drawing. The same object is returned as long as
 * its content is unchanged.
 */
export function useStage(stageFor: StageComputer, size: Size): Stage {
  return useTimeline(
    ({ view }) => stageFor(view, size),
    (a, b) =>
      a.links === b.links &&
      a.layout === b.layout &&
      isJsonEqual(a.nodes, b.nodes) &&
      isJsonEqual(a.sites, b.sites),
  );
}
