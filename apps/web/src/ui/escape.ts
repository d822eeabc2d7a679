/** Lets Escape close the list, panel or popover that was opened last. */
import { useEffect, useEffectEvent, useState } from "react";
import { flushSync } from "react-dom";

/** The functions that close the open layers, oldest first. */
const layers = new Set<() => void>();

// Unlike a shortcut, Escape also works in a field, unless the field uses the key itself.
document.addEventListener("keydown", (event) => {
  if (event.key !== "Escape" || event.defaultPrevented || event.isComposing) return;
  // The browser closes these itself.
  if (document.querySelector("dialog[open], [popover=auto]:popover-open") !== null) return;
  [...layers].at(-1)?.();
});

export function useEscape(close: () => void, isOpen = true): void {
  const onEscape = useEffectEvent(close);
  useEffect(() => {
    if (!isOpen) return undefined;
    const layer = (): void => onEscape();
    layers.add(layer);
    return () => void layers.delete(layer);
  }, [isOpen]);
}

/**
 * Lets Escape close a panel, and returns a function that closes it and returns the focus.
 * @param openerSelector selects the control that gets the focus. Without a match, that is the one
 *   which had it when the panel opened.
 */
export function useDismiss(close: () => void, openerSelector?: string, isOpen = true): () => void {
  const [focused] = useState(document.activeElement);
  const dismiss = (): void => {
    const opener = (openerSelector && document.querySelector(openerSelector)) || focused;
    // The panel may hide its opener, and what replaces the panel may take the focus.
    flushSync(close);
    if (opener instanceof HTMLElement) opener.focus();
  };
  useEscape(dismiss, isOpen);
  return dismiss;
}
