/**
 * Keeps React working while the browser translates the page.
 *
 * A translator replaces text nodes with `<font>` elements. React still holds the original nodes, so
 * its updates would be invisible, and its insertions and removals would throw. This module gives a
 * translated element its original children back just before React changes them. The translator then
 * sees new text, and translates it. Elements that no translator has changed are left alone.
 */

/** The methods with which React changes an element's children. */
const CHILD_METHODS = ["appendChild", "insertBefore", "removeChild"] as const;

/** An element's content as React left it. */
interface OriginalContent {
  readonly children: readonly Node[];
  /** The text of the children that the translator changed, for example by merging them. */
  readonly texts: ReadonlyMap<Node, string | null>;
}

/** The UI itself never renders a `<font>` element. */
const isTranslation = (node: Node): boolean => node.nodeName === "FONT";

/** Computes the content that `parent` had before the mutations, by undoing them on a copy. */
function contentBefore(parent: Node, mutations: readonly MutationRecord[]): OriginalContent {
  const newestFirst = mutations.toReversed();
  const children: Node[] = [...parent.childNodes];
  for (const { target, previousSibling, addedNodes, removedNodes } of newestFirst) {
    if (target !== parent) continue;
    const at = previousSibling === null ? 0 : children.indexOf(previousSibling) + 1;
    children.splice(at, addedNodes.length, ...removedNodes);
  }
  const edits = newestFirst.filter(
    ({ type, target }) => type === "characterData" && children.includes(target),
  );
  return { children, texts: new Map(edits.map(({ target, oldValue }) => [target, oldValue])) };
}

/** Moves as few nodes as possible, because a moved element loses the focus. */
function restoreContent(parent: Node, { children, texts }: OriginalContent): void {
  const foreign = [...parent.childNodes].filter((node) => !children.includes(node));
  for (const node of foreign) node.remove();
  for (const [at, child] of children.entries()) {
    const current = parent.childNodes[at] ?? null;
    if (current !== child) parent.insertBefore(child, current);
  }
  for (const [node, text] of texts) node.nodeValue = text;
}

/** Calls `listener` once, just before the next change to the children of `parent` or to their text. */
function beforeNextChange(parent: Node, children: readonly Node[], listener: () => void): void {
  const setters = [
    [parent, "textContent"] as const,
    ...children.map((child) => [child, "nodeValue"] as const),
  ];
  const notify = (): void => {
    for (const name of CHILD_METHODS) Reflect.deleteProperty(parent, name);
    for (const [node, name] of setters) Reflect.deleteProperty(node, name);
    listener();
  };
  for (const name of CHILD_METHODS) {
    Reflect.set(parent, name, (...args: unknown[]): unknown => {
      notify();
      return Reflect.apply(parent[name], parent, args);
    });
  }
  for (const [node, name] of setters) {
    Object.defineProperty(node, name, {
      configurable: true,
      get: () => Reflect.get(Node.prototype, name, node),
      set(text: string) {
        notify();
        node[name] = text;
      },
    });
  }
}

/** Starts watching the descendants of React's root for translations. */
export function supportPageTranslation(root: Element): void {
  const translated = new WeakSet<Node>();
  const observer = new MutationObserver(trackTranslations);

  function trackTranslations(mutations: readonly MutationRecord[]): void {
    for (const { target: parent, addedNodes } of mutations) {
      if (translated.has(parent) || isTranslation(parent)) continue;
      if (![...addedNodes].some(isTranslation)) continue;
      const original = contentBefore(parent, mutations);
      translated.add(parent);
      beforeNextChange(parent, original.children, () => {
        restoreContent(parent, original);
        // Consume the restoration's records, so that they are not undone as part of a translation.
        trackTranslations(observer.takeRecords());
        translated.delete(parent);
      });
    }
  }

  observer.observe(root, { subtree: true, childList: true, characterDataOldValue: true });
}
