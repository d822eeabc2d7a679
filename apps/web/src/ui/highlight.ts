/**
 * Outlines the controls that the guide or a lesson asks for. A control participates by having its
 * label in a `data-control` attribute.
 */

/** How often to look for controls that have appeared or changed, such as the items of a menu. */
const POLL_MS = 100;

export function findControl(label: string): HTMLElement | null {
  return document.querySelector(`[data-control="${label}"]`);
}

/**
 * Highlights the elements that `find` returns, until the returned function is called.
 * @param onAdded is called once for each element that gets the highlight.
 */
export function highlightControls(
  find: () => readonly (HTMLElement | null)[],
  onAdded?: (element: HTMLElement) => void,
): () => void {
  let marked = new Set<HTMLElement>();
  const mark = (elements: readonly (HTMLElement | null)[]): void => {
    const before = marked;
    marked = new Set(elements.filter((element) => element !== null));
    for (const element of before) element.toggleAttribute("data-highlight", marked.has(element));
    for (const element of marked) {
      element.toggleAttribute("data-highlight", true);
      if (!before.has(element)) onAdded?.(element);
    }
  };
  mark(find());
  const timer = setInterval(() => mark(find()), POLL_MS);
  return () => {
    clearInterval(timer);
    mark([]);
  };
}
