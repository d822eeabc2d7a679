/** Makes a list one tab stop. The arrow keys, Home and End move between its controls. */
import type { KeyboardEvent } from "react";
import { hasModifier } from "./keys.ts";

/** Moves the focus between items in response to the arrow keys, Home and End. */
export function moveFocus(event: KeyboardEvent, selector = "[role=menuitem]"): void {
  const items = [...event.currentTarget.querySelectorAll<HTMLElement>(selector)];
  const at = items.indexOf(document.activeElement as HTMLElement);
  const indexByKey: Record<string, number> = {
    ArrowDown: (at + 1) % items.length,
    ArrowUp: Math.max(at, 0) - 1,
    ArrowRight: (at + 1) % items.length,
    ArrowLeft: Math.max(at, 0) - 1,
    Home: 0,
    End: -1,
  };
  const next = indexByKey[event.key];
  if (next === undefined) return;
  event.preventDefault();
  items.at(next)?.focus();
}

/** A dialog or a region inside the list keeps its own keys and tab order. */
const CONTROLS = ":is(button, .glossary-term):not(:scope :is(dialog, section) *)";

function controlsOf(list: Element): readonly HTMLElement[] {
  return [...list.querySelectorAll<HTMLElement>(CONTROLS)];
}

/** Keeps the tab stop on the control that had the focus last, or else on the first one. */
function trackTabStop(list: HTMLOListElement): () => void {
  let focused: HTMLElement | undefined;
  const update = (): void => {
    const controls = controlsOf(list);
    focused = controls.find((control) => control === document.activeElement) ?? focused;
    const tabStop = focused?.isConnected === true ? focused : controls[0];
    for (const control of controls) control.tabIndex = control === tabStop ? 0 : -1;
  };
  // An item adds and removes controls without a render of the list.
  const observer = new MutationObserver(update);
  observer.observe(list, { childList: true, subtree: true });
  list.addEventListener("focusin", update);
  update();
  return () => {
    observer.disconnect();
    list.removeEventListener("focusin", update);
  };
}

/** The props to spread on the list. */
export const ROVING_FOCUS = {
  ref: trackTabStop,
  onKeyDown(event: KeyboardEvent): void {
    if (
      controlsOf(event.currentTarget).includes(event.target as HTMLElement) &&
      !hasModifier(event)
    )
      moveFocus(event, CONTROLS);
  },
};
