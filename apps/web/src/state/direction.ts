/** Holds the view with which the open lesson or challenge directs the page. */
import type { StageSymbol, StageView } from "@raftarium/lessons";
import type { ClusterNode, ClusterView } from "@raftarium/observer";
import { useLayoutEffect, type ReactNode } from "react";
import { useSelector } from "./hooks.ts";
import { createStore } from "../base/store.ts";

export interface Direction {
  /** The declared view, or null in the playground. */
  readonly view: StageView | null;
  /** The element that takes the place of the playground's stage. Its code loads with the lesson. */
  readonly stage: ReactNode;
  /** True while the user has asked for the whole playground instead of the view. */
  readonly hasAllControls: boolean;
  /** The item of a node's menu that the lesson's next task needs, or null. */
  readonly menuItem: string | null;
  /** Replaces Unfreeze while a lesson has to stop at an exact event, and is otherwise null. */
  readonly fastForward: { readonly isRunning: boolean; readonly toggle: () => void } | null;
}

export const directionStore = createStore<Direction>({
  view: null,
  stage: null,
  hasAllControls: false,
  menuItem: null,
  fastForward: null,
});

/** Returns the view that the page follows, or null while it shows the whole playground. */
export function useDirectedView(): StageView | null {
  return useSelector(directionStore, ({ view, hasAllControls }) => (hasAllControls ? null : view));
}

/** Returns true while a lesson or a challenge gives the instructions, even with all controls shown. */
export function useIsDirected(): boolean {
  return useSelector(directionStore, ({ view }) => view !== null);
}

/** Directs the page while the calling component is mounted. The argument must be memoized. */
export function useDirection(direction: Pick<Direction, "view" | "stage">): void {
  useLayoutEffect(() => {
    directionStore.change(direction);
    return () => directionStore.change({ view: null, stage: null });
  }, [direction]);
}

/** Removes the timers, roles and messages that a lesson has not introduced. Pending messages stay. */
export function withoutSymbols(
  view: ClusterView,
  hidden: readonly StageSymbol[] = [],
): ClusterView {
  if (hidden.length === 0) return view;
  const messages = [...view.messages].filter(
    ([, { held, message }]) => held || !hidden.includes(message.kind),
  );
  const nodes = view.nodes.map((node): ClusterNode => ({
    ...node,
    timer: hidden.includes("timer") ? null : node.timer,
    role: hidden.includes("pre-vote") && node.role === "pre-candidate" ? "follower" : node.role,
  }));
  return { ...view, nodes, messages: new Map(messages) };
}
