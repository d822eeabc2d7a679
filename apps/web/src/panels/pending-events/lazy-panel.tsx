/** Loads and shows the 'Pending events' panel while the cluster is frozen. */
import { useEffect, useLayoutEffect } from "react";
import { actionRecorder } from "../../commands/action-recorder.ts";
import { guidanceStore } from "../../state/guide.ts";
import { isJsonEqual, useSelector, useTimeline } from "../../state/hooks.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { lazyComponent } from "../../ui/lazy-component.tsx";

const PendingEvents = lazyComponent(() => import("./pending-events.tsx"));

export function LazyPendingEventsPanel() {
  const frozen = useTimeline((state) => state.view.frozen && state.view.nodes.length > 0);
  const speed = useTimeline((state) => state.view.speed);
  // Tell the action recorder how fast cluster time now passes.
  useEffect(() => actionRecorder.setSpeed(frozen ? 0 : speed, performance.now()), [frozen, speed]);
  const nodeIds = useTimeline(({ view }) => view.nodes.map(({ nodeId }) => nodeId), isJsonEqual);
  useEffect(() => actionRecorder.setNodeIds(nodeIds), [nodeIds]);
  useLayoutEffect(() => {
    const update = (): void => {
      if (!frozen || guidanceStore.get().ownsFreeze !== true)
        openPanelsStore.change({ pendingOpen: frozen });
    };
    update();
    return guidanceStore.subscribe(update);
  }, [frozen]);
  const isOpen = useSelector(openPanelsStore, ({ pendingOpen }) => pendingOpen);
  return frozen && isOpen ? <PendingEvents /> : null;
}
