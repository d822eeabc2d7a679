/** Loads and shows the inspector while a node or a client is selected. */
import { clientById, nodeById } from "@raftarium/observer";
import { useSelector, useTimeline } from "../../state/hooks.ts";
import { uiStore } from "../../state/ui.ts";
import { lazyComponent } from "../../ui/lazy-component.tsx";

const NodeInspector = lazyComponent(() => import("./node-inspector.tsx"));
const ClientInspector = lazyComponent(() => import("./client-inspector.tsx"));

export function Inspector() {
  const clientId = useSelector(uiStore, (state) => state.selectedClientId);
  const hasClient = useTimeline(({ view }) => clientById(view, clientId ?? "") !== undefined);
  const nodeId = useSelector(uiStore, (state) => state.selectedNodeId);
  const exists = useTimeline(({ view }) => nodeId !== null && nodeById(view, nodeId) !== undefined);
  if (nodeId === null && clientId !== null && hasClient) {
    return (
      <div className="inspector-dock of-client">
        <ClientInspector clientId={clientId} />
      </div>
    );
  }
  if (nodeId === null || !exists) return null;
  return (
    <div className="inspector-dock">
      <NodeInspector nodeId={nodeId} />
    </div>
  );
}
