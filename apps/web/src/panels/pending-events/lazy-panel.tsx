/** Loads and shows the 'Pending events' panel while the cluster is frozen. */
import { useEffect } from "react";
import { actionRecorder } from "../../commands/action-recorder.ts";
import { isJsonEqual, useTimeline } from "../../state/hooks.ts";
import { lazyComponent } from "../../ui/lazy-component.tsx";

const PendingEvents = lazyComponent(() => import("./pending-events.tsx"));

export function LazyPendingEventsPanel() {
  const frozen = useTimeline((state) => state.view.frozen && state.view.nodes.length > 0);
  const speed = useTimeline((state) => state.view.speed);
  // Tell the action recorder how fast cluster time now passes.
  useEffect(() => actionRecorder.setSpeed(frozen ? 0 : speed, performance.now()), [frozen, speed]);
  const nodeIds = useTimeline(({ view }) => view.nodes.map(({ nodeId }) => nodeId), isJsonEqual);
  useEffect(() => actionRecorder.setNodeIds(nodeIds), [nodeIds]);
  return frozen ? <PendingEvents /> : null;
}
