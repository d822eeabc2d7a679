/** Holds the view with which the open lesson or challenge directs the page. */
import type { StageView } from "@raftarium/lessons";
import { useLayoutEffect, type ReactNode } from "react";
import { useSelector } from "./hooks.ts";
import { createStore } from "./store.ts";

interface Direction {
  /** The declared view, or null in the playground. */
  readonly view: StageView | null;
  /** The element that takes the place of the playground's stage. Its code loads with the lesson. */
  readonly stage: ReactNode;
  /** True while the user has asked for the whole playground instead of the view. */
  readonly hasAllControls: boolean;
}

export const directionStore = createStore<Direction>({
  view: null,
  stage: null,
  hasAllControls: false,
});

/** Returns the view that the page follows, or null while it shows the whole playground. */
export function useDirectedView(): StageView | null {
  return useSelector(directionStore, ({ view, hasAllControls }) => (hasAllControls ? null : view));
}

/** Directs the page while the calling component is mounted. The argument must be memoized. */
export function useDirection(direction: Pick<Direction, "view" | "stage">): void {
  useLayoutEffect(() => {
    directionStore.change(direction);
    return () => directionStore.change({ view: null, stage: null });
  }, [direction]);
}
