/**
 * Moves the focus or the scroll position without an action of the user, as when a panel loads. In a
 * frame, both would also affect the host, such as a slide deck, so they need the user to be inside.
 */
import { IS_IN_IFRAME } from "../state/framed.ts";

const isEntered = (): boolean => !IS_IN_IFRAME || document.hasFocus();

export function autoFocus(element: HTMLElement | null, options?: FocusOptions): void {
  if (isEntered()) element?.focus(options);
}

export function autoScrollTo(
  element: Element | null,
  block: ScrollLogicalPosition = "nearest",
): void {
  if (isEntered()) element?.scrollIntoView({ block });
}
