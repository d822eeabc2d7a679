/** Tracks the one menu or popover that is open on the stage. */
import { useEffect, useRef, useState, type ReactNode } from "react";
import { uiStore } from "../state/ui.ts";
import { selectionEpoch } from "../state/selections.ts";

/** The open menu or popover. */
interface OpenPopup {
  /** The id of the node or the name of the site that it belongs to, if any. */
  readonly owner: number | string | null;
  readonly menu: ReactNode;
}

/** Holds the open menu or popover. Closing it returns the focus to the element that opened it. */
export function usePopup() {
  const opener = useRef<HTMLElement | SVGElement | null>(null);
  const [open, setOpen] = useState<OpenPopup | null>(null);
  useEffect(() => selectionEpoch.subscribe(() => setOpen(null)), []);
  const show = (menu: ReactNode, from: typeof opener.current, owner: OpenPopup["owner"] = null) => {
    opener.current = from;
    setOpen({ owner, menu });
  };
  const close = () => {
    setOpen(null);
    uiStore.change({ markedMessage: null });
    opener.current?.focus();
    opener.current = null;
  };
  return { open, show, close };
}

export type Popup = ReturnType<typeof usePopup>;
