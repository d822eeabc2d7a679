/** The context menu of a node in the cluster drawing. */
import { nodeById } from "@raftarium/observer";
import { reportResult } from "../ui/notices.tsx";
import { showNotice } from "../state/ui.ts";
import { useCommands, useServices, useTimeline } from "../state/hooks.ts";
import type { AnchorRect } from "../ui/floating.tsx";
import { Menu } from "../ui/menu.tsx";
import { nodeActionsOf, type NodeAction } from "./node-actions.ts";

interface NodeMenuProps {
  readonly nodeId: number;
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

export function NodeMenu({ nodeId, anchor, onClose }: NodeMenuProps) {
  const commands = useCommands();
  const { simulation } = useServices();
  const view = useTimeline((state) => state.view);
  const node = nodeById(view, nodeId);
  if (node === undefined) return null;
  const choose = (action: NodeAction) => {
    if (action.reason !== null) {
      showNotice(`${action.name} would do nothing to node ${nodeId}: ${action.reason}.`);
      return;
    }
    onClose();
    reportResult(action.run(), action.successNotice);
  };
  return (
    <Menu
      anchor={anchor}
      label={`What to do to node ${nodeId}`}
      title={commands.unavailable}
      items={nodeActionsOf(view, node, commands, simulation?.state.get().basicElections)}
      onChoose={choose}
      onClose={onClose}
    />
  );
}
