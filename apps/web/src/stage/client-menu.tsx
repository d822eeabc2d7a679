/** The menu of a client, with the faults that can be injected into its connections. */
import { clientName } from "@raftarium/narration";
import { clientById } from "@raftarium/observer";
import { combineResults } from "../commands/types.ts";
import { useCommands, useSelector, useTimeline } from "../state/hooks.ts";
import { lessonNavigation } from "../state/lesson-navigation.ts";
import { showMomentNotice } from "../state/ui.ts";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu } from "../ui/menu.tsx";
import { reportResult } from "../ui/notices.tsx";
import { clientActionsOf, type ClientAction } from "./client-actions.ts";

export const NAME_FIELD_ID = "client-name-field";

const RENAME: ClientAction = { name: "Rename", hint: "", reason: null, rare: true, actions: [] };

interface ClientMenuProps extends OpenMenuProps {
  readonly clientId: string;
}

export default function ClientMenu({ clientId, anchor, onClose }: ClientMenuProps) {
  const commands = useCommands();
  const view = useTimeline((state) => state.view);
  // A lesson hides the inspector, which contains the name field.
  const hasInspector = useSelector(lessonNavigation, ({ shown }) => shown === "nothing");
  const client = clientById(view, clientId);
  if (client === undefined) return null;
  const { name } = clientName(client);
  const items = [...clientActionsOf(view, client), ...(hasInspector ? [RENAME] : [])].map(
    (item) => ({
      ...item,
      reason: commands.unavailable ?? item.reason,
    }),
  );
  const choose = ({ name: item, reason, actions }: ClientAction) => {
    if (reason !== null) {
      return showMomentNotice(
        commands.unavailable ?? `${item} does not apply to ${name} (${reason}).`,
      );
    }
    onClose();
    if (item === RENAME.name) return document.getElementById(NAME_FIELD_ID)?.focus();
    reportResult(combineResults(actions.map((action) => commands.act(action))));
  };
  return (
    <Menu
      anchor={anchor}
      label={`Faults for ${name}`}
      title={commands.unavailable}
      items={items}
      onChoose={choose}
      onClose={onClose}
    />
  );
}
