/** The context menu of a node in the cluster drawing. Its second page has the rarer actions. */
import { nodeById } from "@raftarium/observer";
import { useState } from "react";
import { inspectNode } from "../state/open-panels.ts";
import { directionStore } from "../state/direction.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { reportResult } from "../ui/notices.tsx";
import { showMomentNotice } from "../state/ui.ts";
import { useCommands, useStore, useTimeline } from "../state/hooks.ts";
import type { AnchorRect } from "../ui/floating.tsx";
import { Menu, type MenuItem } from "../ui/menu.tsx";
import { mainActionNamesOf, nodeActionsOf } from "./node-actions.ts";

const INSPECT: MenuItem = { name: "Inspect", hint: "shows its state", rare: true };
const MORE: MenuItem = { name: "More actions", hint: "›", rare: true };

interface NodeMenuProps {
  readonly nodeId: number;
  readonly anchor: AnchorRect;
  readonly onClose: () => void;
}

export function NodeMenu({ nodeId, anchor, onClose }: NodeMenuProps) {
  const commands = useCommands();
  const view = useTimeline((state) => state.view);
  const direction = useStore(directionStore);
  // A lesson hides the inspector.
  const hasInspector = useStore(lessonNavigation).shown === "nothing";
  const [showsMore, setShowsMore] = useState(false);
  const node = nodeById(view, nodeId);
  if (node === undefined) return null;
  const actions = nodeActionsOf(view, node, commands);
  // The instructions of lessons and challenges name these actions, so they must be in sight.
  const instructed = direction.view === null ? [] : ["Time out now", direction.menuItem];
  const mainNames = new Set([...mainActionNamesOf(view, node), ...instructed]);
  const items = showsMore
    ? actions.filter(({ name }) => !mainNames.has(name))
    : [
        ...actions.filter(({ name }) => mainNames.has(name)),
        ...(hasInspector ? [INSPECT] : []),
        MORE,
      ];
  const choose = (item: MenuItem) => {
    if (item === MORE) return setShowsMore(true);
    if (item.reason) {
      return showMomentNotice(
        commands.unavailable ?? `${item.name} would do nothing to node ${nodeId}: ${item.reason}.`,
      );
    }
    onClose();
    const action = actions.find((each) => each === item);
    if (action === undefined) inspectNode(nodeId);
    else reportResult(action.run(), action.successNotice);
  };
  return (
    <Menu
      // Other items need a new position and a new focus.
      key={items.map(({ name }) => name).join()}
      anchor={anchor}
      label={`What to do to node ${nodeId}`}
      title={commands.unavailable}
      items={items}
      onChoose={choose}
      onClose={onClose}
    />
  );
}
