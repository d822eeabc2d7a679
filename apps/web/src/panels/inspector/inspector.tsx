/** Loads and shows the inspector while a node is selected. */
import { nodeById } from "@raftarium/observer";
import { useSelector, useTimeline } from "../../state/hooks.ts";
import { ui } from "../../state/ui.ts";
import { lazyComponent } from "../../ui/lazy-component.tsx";

const NodeInspector = lazyComponent(() => import("./node-inspector.tsx"));

export function Inspector() {
  const nodeId = useSelector(ui, (state) => state.selectedNodeId);
  const exists = useTimeline(({ view }) => nodeId !== null && nodeById(view, nodeId) !== undefined);
  if (nodeId === null || !exists) return null;
  // The dock has its size before the inspector has loaded, so that the node's menu can avoid it.
  return (
    <div className="inspector-dock">
      <NodeInspector nodeId={nodeId} />
    </div>
  );
}
