/** The menu of a site, whose items act on all of its nodes. */
import { sitesOf } from "@raftarium/observer";
import { combineResults } from "../commands/types.ts";
import { useCommands, useTimeline } from "../state/hooks.ts";
import { showMomentNotice } from "../state/ui.ts";
import type { OpenMenuProps } from "../ui/menu-button.tsx";
import { Menu } from "../ui/menu.tsx";
import { reportResult } from "../ui/notices.tsx";
import { siteActionsOf, type SiteAction } from "./site-actions.ts";

interface SiteMenuProps extends OpenMenuProps {
  readonly name: string;
}

export default function SiteMenu({ name, anchor, onClose }: SiteMenuProps) {
  const commands = useCommands();
  const { unavailable } = commands;
  const view = useTimeline((state) => state.view);
  const site = sitesOf(view).find((each) => each.name === name);
  if (site === undefined) return null;
  const choose = (item: SiteAction): void => {
    if (item.reason !== null)
      return showMomentNotice(
        unavailable ?? `${item.name} does not apply to site ${name}: ${item.reason}.`,
      );
    onClose();
    reportResult(combineResults(item.actions.map((action) => commands.act(action))));
  };
  return (
    <Menu
      anchor={anchor}
      label={`What to do to site ${name}`}
      title={unavailable ?? `Site ${name}`}
      items={siteActionsOf(view, site).map((item) => ({
        ...item,
        reason: unavailable ?? item.reason,
      }))}
      onChoose={choose}
      onClose={onClose}
    />
  );
}
