/** Tracks the one menu or popover that is open on the stage. */
import { useEffect, useRef, useState, type ReactNode } from "react";
import { uiStore } from "../state/ui.ts";
import { selectionEpoch } from "../state/selections.ts";

/** The open menu or popover, and the node that it belongs to, if any. */
interface OpenPopup {
  readonly nodeId: number | null;
  readonly menu: ReactNode;
}

/** Holds the open menu or popover. Closing it returns the focus to the element that opened it. */
export function usePopup() {
  const opener = useRef<HTMLElement | SVGElement | null>(null);
  const [open, setOpen] = useState<OpenPopup | null>(null);
  useEffect(() => selectionEpoch.subscribe(() => setOpen(null)), []);
  const show = (menu: ReactNode, from: typeof opener.current, nodeId: number | null = null) => {
    opener.current = from;
    setOpen({ nodeId, menu });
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
