/** Makes the label of each site a button that opens the site's menu. */
import { formatNodes } from "@raftarium/narration";
import type { SiteMark } from "@raftarium/scene";
import { lazyComponent } from "../ui/lazy-component.tsx";
import type { Popup } from "./use-popup.ts";

const SiteMenu = lazyComponent(() => import("./site-menu.tsx"));

interface SiteButtonsProps {
  readonly sites: readonly SiteMark[];
  readonly popup: Popup;
}

export function SiteButtons({ sites, popup }: SiteButtonsProps) {
  return sites.map(({ name, nodeIds, status, label: { x, y, halfWidth, halfHeight } }) => (
    <button
      key={name}
      type="button"
      className="site-button"
      style={{ left: x, top: y, width: 2 * halfWidth + 6, height: 2 * halfHeight + 6 }}
      data-control={`Site ${name}`}
      aria-label={`Site ${name}, ${formatNodes(nodeIds)}`}
      aria-description={status.join("")}
      aria-haspopup="menu"
      aria-expanded={popup.open?.owner === name}
      onClick={({ currentTarget: button }) => {
        const anchor = button.getBoundingClientRect();
        popup.show(
          <SiteMenu key={name} name={name} anchor={anchor} onClose={popup.close} />,
          button,
          name,
        );
      }}
    />
  ));
}
