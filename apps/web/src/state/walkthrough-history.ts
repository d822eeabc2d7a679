/** Gives an open walkthrough an entry in the browser's history, so that Back closes it. */
import { IS_IN_IFRAME } from "./framed.ts";
import { walkthroughStore } from "./walkthrough.ts";

/** The URL of the walkthrough's entry, while that is the current one. */
let entryUrl: string | null = null;
/** True while the browser goes back, which it does asynchronously. */
let isLeaving = false;

function updateHistory(): void {
  const isOpen = walkthroughStore.get().line !== null;
  if (isLeaving || isOpen === (entryUrl !== null)) return;
  if (isOpen) {
    entryUrl = location.href;
    history.pushState({ ...(history.state as object | null), isWalkthrough: true }, "");
  } else {
    isLeaving = true;
    history.back();
  }
}

// A frame shares its history with the page around it, such as a slide deck.
if (!IS_IN_IFRAME) walkthroughStore.subscribe(updateHistory);

/** Handles a move through the history. Returns false if the move has nothing to do with a walkthrough. */
export function followHistory({ state }: PopStateEvent): boolean {
  const hasEntered = (state as { isWalkthrough?: true } | null)?.isWalkthrough === true;
  if (!hasEntered && entryUrl !== location.href) return false;
  const isByUser = !isLeaving;
  isLeaving = false;
  // Forward reaches the entry of a closed walkthrough, and is undone.
  entryUrl = hasEntered ? location.href : null;
  if (isByUser) walkthroughStore.change({ line: null });
  updateHistory();
  return true;
}
