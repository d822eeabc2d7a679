/** A context menu that groups its items as common, rare, irreversible and disabled. */
import { useEffect, useRef, useState } from "react";
import { FloatingBox, type AnchorRect } from "./floating.tsx";
import { moveFocus } from "./roving-focus.ts";

export interface MenuItem {
  readonly name: string;
  /** A short description shown next to the name. */
  readonly hint: string;
  /** The reason why the item is disabled. Null or omitted if it is enabled. */
  readonly reason?: string | null;
  /** True for a rarely used item, which is listed below the common ones. */
  readonly rare?: boolean;
  /** True for an irreversible item, which is set apart from the others. */
  readonly final?: boolean;
}

interface MenuProps<Item extends MenuItem> {
  readonly anchor: AnchorRect;
  readonly label: string;
  /** An optional heading above the items. */
  readonly title?: string | null;
  readonly items: readonly Item[];
  /** Called for disabled items too, so that the caller can show the reason. */
  readonly onChoose: (item: Item) => void;
  readonly onClose: () => void;
}

const GROUPS = ["now", "rare", "final", "later"] as const;

function groupOf({ reason = null, rare = false, final = false }: MenuItem) {
  if (reason !== null) return "later";
  return final ? "final" : rare ? "rare" : "now";
}

export function Menu<Item extends MenuItem>(props: MenuProps<Item>) {
  const { anchor, label, title = null, items, onChoose, onClose } = props;
  const list = useRef<HTMLDivElement>(null);
  // Group the items only once, when the menu opens, so that they do not move under the pointer when
  // they become enabled.
  const [groups] = useState(() => new Map(items.map((item) => [item.name, groupOf(item)])));
  useEffect(() => list.current?.querySelector("button")?.focus(), []);
  return (
    <FloatingBox
      anchor={anchor}
      className="menu"
      role="menu"
      label={label}
      onClose={onClose}
      onKeyDown={(event) => (event.key === "Tab" ? onClose() : moveFocus(event))}
    >
      <div ref={list} role="presentation">
        {title === null ? null : <p className="menu-title">{title}</p>}
        {GROUPS.map((group) => (
          <div key={group} role="presentation" className={`menu-group ${group}`}>
            {items
              .filter(({ name }) => (groups.get(name) ?? "now") === group)
              .map((item) => (
                <button
                  key={item.name}
                  type="button"
                  role="menuitem"
                  tabIndex={-1}
                  className="menu-item"
                  data-control={item.name}
                  aria-label={item.name}
                  aria-disabled={(item.reason ?? null) !== null}
                  aria-description={item.reason ?? item.hint}
                  title={item.reason ?? undefined}
                  data-hint={group === "later" ? "" : (item.reason ?? item.hint)}
                  // The second click of a double click could hit an item of the next page.
                  onClick={({ detail }) => detail < 2 && onChoose(item)}
                >
                  {item.name}
                </button>
              ))}
          </div>
        ))}
      </div>
    </FloatingBox>
  );
}
