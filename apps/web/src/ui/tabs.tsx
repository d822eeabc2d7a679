/** A tab list and its active tab panel. */
import { createContext, useCallback, useState } from "react";
import type { CSSProperties, KeyboardEvent, ReactNode } from "react";

/** The pixels that the tabs take from a panel's first row, which vary with font and language. */
export const TabsEnd = createContext(0);

interface TabsProps<Name extends string> {
  readonly label: string;
  readonly tabs: readonly (readonly [name: Name, title: string])[];
  readonly shown: Name;
  readonly onShow: (name: Name) => void;
  readonly children: ReactNode;
}

export function Tabs<Name extends string>(props: TabsProps<Name>) {
  const { label, tabs, shown, onShow, children } = props;
  const [end, setEnd] = useState(0);
  const measure = useCallback((list: HTMLDivElement) => {
    const observer = new ResizeObserver(() => setEnd(list.offsetLeft + list.offsetWidth));
    observer.observe(list);
    return () => observer.disconnect();
  }, []);
  const onKeyDown = (event: KeyboardEvent<HTMLDivElement>) => {
    if (event.key !== "ArrowLeft" && event.key !== "ArrowRight") return;
    event.preventDefault();
    const at = tabs.findIndex(([name]) => name === shown);
    const next = tabs.at((at + (event.key === "ArrowRight" ? 1 : -1)) % tabs.length);
    if (next === undefined) return;
    onShow(next[0]);
    event.currentTarget.querySelector<HTMLElement>(`#tab-${next[0]}`)?.focus();
  };
  return (
    <div className="log-panel" style={{ "--tabs-end": `${end}px` } as CSSProperties}>
      <div ref={measure} className="tabs" role="tablist" aria-label={label} onKeyDown={onKeyDown}>
        {tabs.map(([name, title]) => (
          <button
            key={name}
            type="button"
            role="tab"
            id={`tab-${name}`}
            aria-selected={name === shown}
            aria-controls="tabpanel"
            tabIndex={name === shown ? 0 : -1}
            onClick={() => onShow(name)}
          >
            {title}
          </button>
        ))}
      </div>
      <div role="tabpanel" id="tabpanel" aria-labelledby={`tab-${shown}`} className="tabpanel">
        <TabsEnd value={end}>{children}</TabsEnd>
      </div>
    </div>
  );
}
