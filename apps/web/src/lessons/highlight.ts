/** Highlights the control that a lesson's next task needs, and brings it into view. */
import type { UiControl } from "@raftarium/lessons";
import { useLayoutEffect, useRef, type RefObject } from "react";
import { isZoomed } from "../state/framed.ts";
import { openPanelsStore } from "../state/open-panels.ts";
import { fillClientForm } from "../state/client-form.ts";
import { directionStore } from "../state/direction.ts";
import { autoScrollTo } from "../ui/attention.ts";
import { findControl as find, highlightControls } from "../ui/highlight.ts";

/** The space to leave around a control that is scrolled into view. */
const MARGIN_PX = 14;

function elementsOf(control: UiControl): readonly (HTMLElement | null)[] {
  switch (control.kind) {
    case "menu": {
      const node = find(`Node ${control.nodeId}`);
      if (node?.ariaExpanded === "true") return [find(control.item) ?? node];
      return [find(`${control.item} node ${control.nodeId}`) ?? node];
    }
    case "site-menu": {
      const label = find(`Site ${control.siteName}`);
      return [label?.ariaExpanded === "true" ? (find(control.item) ?? label) : label];
    }
    case "button":
      return [find(control.name) ?? (control.name === "Freeze" ? find("Unfreeze") : null)];
    case "lesson":
      return [find(control.name)];
    case "setting":
      return [find(control.name) ?? find("Faults and settings")];
    case "request":
      return [find(control.request.operation === "put" ? "Put" : "Get")];
  }
}

/** Scrolls the element out from under the lesson, which covers the top or bottom of its area. */
function scrollIntoView(element: HTMLElement, lesson: HTMLElement): void {
  const isSheet = getComputedStyle(lesson).position === "fixed";
  const { top, height } = lesson.getBoundingClientRect();
  const isBelow = !isSheet && element.closest(".page:not([data-directed]) .side") !== null;
  element.style.scrollMarginTop = `${(isBelow ? height : 0) + MARGIN_PX}px`;
  element.style.scrollMarginBottom = `${(isSheet ? innerHeight - top : 0) + MARGIN_PX}px`;
  autoScrollTo(element);
}

/** Highlights the control until the returned function is called. */
function highlight(control: UiControl, lesson: HTMLElement): () => void {
  let isFilled = false;
  const findElements = (): readonly (HTMLElement | null)[] => {
    // Fill in the form only once, so that the user can try other values.
    if (control.kind === "request") isFilled ||= fillClientForm(control.request);
    return elementsOf(control);
  };
  // Scroll only for new controls, so that the user can scroll away to look at something else.
  return highlightControls(findElements, (element) => {
    // A zoomed window cannot show both the control and the text that says what to do with it.
    if (isZoomed()) return;
    // Show a node together with the rest of the cluster. Menus need no scrolling.
    const stage = element.closest<HTMLElement>(".stage");
    if (stage !== null) scrollIntoView(stage, lesson);
    if (element.closest("[role=menu], .lesson") === null) scrollIntoView(element, lesson);
  });
}

/**
 * Highlights `control`, and opens or closes the 'Faults and settings' panel as needed.
 * @param isActing true while the user works on a step, even if there is only something to wait for.
 */
export function useHighlight(
  control: UiControl | null,
  isActing: boolean,
  lesson: RefObject<HTMLElement | null>,
): void {
  // Compare controls by value, because each update of the progress creates a new object.
  const json = JSON.stringify(control);
  const hasOpenedPanel = useRef(false);
  // A layout effect, so that the checklist never shows a task while the form has the previous one.
  useLayoutEffect(() => {
    const current = JSON.parse(json) as UiControl | null;
    directionStore.change({ menuItem: current?.kind === "menu" ? current.item : null });
    if (current?.kind === "setting") {
      hasOpenedPanel.current = true;
      openPanelsStore.change({ networkOpen: true });
    } else if (hasOpenedPanel.current && (current || !isActing)) {
      hasOpenedPanel.current = false;
      openPanelsStore.change({ networkOpen: false });
    }
    return current === null || lesson.current === null
      ? undefined
      : highlight(current, lesson.current);
  }, [json, isActing, lesson]);
}
