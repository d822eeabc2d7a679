/** Ends the user's selections when their cluster is replaced, because the next one reuses its ids. */
import { createStore } from "../base/store.ts";
import { openPanelsStore } from "./open-panels.ts";
import { uiStore } from "./ui.ts";
import { walkthroughStore } from "./walkthrough.ts";

/** Increases with each new cluster. A component that holds a selection itself resets it then. */
export const selectionEpoch = createStore(0);

export function clearSelections(): void {
  uiStore.change({
    selectedNodeId: null,
    selectedClientId: null,
    selectedEntry: null,
    markedMessage: null,
  });
  openPanelsStore.change({ finding: null });
  walkthroughStore.change({ line: null });
  selectionEpoch.set(selectionEpoch.get() + 1);
}
