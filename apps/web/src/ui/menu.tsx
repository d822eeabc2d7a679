/** A menu beside what was clicked: first what is possible, then what needs a second thought. */
import { useEffect, useRef, useState, type KeyboardEvent } from "react";
import { Floating, type Anchor } from "./floating.tsx";

export interface MenuItem {
  readonly name: string;
  /** Seen beside the name. */
  readonly hint: string;
  /** Why it would do nothing now; left out or null: it would do something. */
  readonly reason?: string | null;
  /** Not among the usual ones: below them. */
  readonly rare?: boolean;
  /** It can't be undone: set apart from the others. */
  readonly final?: boolean;
}

interface MenuProps<Item extends MenuItem> {
  readonly anchor: Anchor;
  readonly label: string;
  /** What is to be said of all items; null: nothing. */
  readonly title?: string | null;
  readonly items: readonly Item[];
  /** Also for an item that would do nothing: whoever chose it reads why. */
  readonly onChoose: (item: Item) => void;
  readonly onClose: () => void;
}

/** Moves the focus among the items of an open menu. */
export function moveFocus(event: KeyboardEvent<HTMLElement>): void {
  const items = [...event.currentTarget.querySelectorAll<HTMLElement>("[role=menuitem]")];
  const at = items.indexOf(document.activeElement as HTMLElement);
  const places: Record<string, number> = {
    ArrowDown: (at + 1) % items.length,
    ArrowUp: Math.max(at, 0) - 1,
    Home: 0,
    End: -1,
  };
  const next = places[event.key];
  if (next === undefined) return;
  event.preventDefault();
  items.at(next)?.focus();
}

const GROUPS = ["now", "rare", "final", "later"] as const;

function groupOf({ reason = null, rare = false, final = false }: MenuItem) {
  if (reason !== null) return "later";
  return final ? "final" : rare ? "rare" : "now";
}

export function Menu<Item extends MenuItem>(props: MenuProps<Item>) {
  const { anchor, label, title = null, items, onChoose, onClose } = props;
  const list = useRef<HTMLDivElement>(null);
  // What becomes possible while somebody points at an item must not move the items.
  const [groups] = useState(() => new Map(items.map((item) => [item.name, groupOf(item)])));
  useEffect(() => list.current?.querySelector("button")?.focus(), []);
  return (
    <Floating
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
                  aria-label={item.name}
                  aria-disabled={(item.reason ?? null) !== null}
                  aria-description={item.reason ?? item.hint}
                  title={item.reason ?? undefined}
                  data-hint={group === "later" ? "" : (item.reason ?? item.hint)}
                  onClick={() => onChoose(item)}
                >
                  {item.name}
                </button>
              ))}
          </div>
        ))}
      </div>
    </Floating>
  );
}
