/** Tracks which panels are open. On narrow screens, the log and the tape open as bottom sheets. */
import { createStore } from "../state/store.ts";

export const LOG_TABS = [
  ["log", "Log"],
  ["store", "Store"],
  ["time", "Time"],
] as const;

interface SheetState {
  /** True if the sheet with the log, store and time tabs is open on a narrow screen. */
  readonly logOpen: boolean;
  readonly tapeOpen: boolean;
  /** True if 'Network and time' replaces the client panel and the inspector. */
  readonly networkOpen: boolean;
  /** True if 'Connect your program' replaces the inspector. */
  readonly connectOpen: boolean;
  readonly tab: (typeof LOG_TABS)[number][0];
  /** True if the request list replaces the event feed. */
  readonly requestsOpen: boolean;
}

export const sheets = createStore<SheetState>({
  logOpen: false,
  tapeOpen: false,
  networkOpen: false,
  connectOpen: false,
  tab: "log",
  requestsOpen: false,
});

// Expose the state as attributes of the root element, so that CSS can change the grid without a
// React render.
sheets.subscribe(() => {
  const { logOpen, tapeOpen } = sheets.get();
  document.documentElement.toggleAttribute("data-log-open", logOpen);
  document.documentElement.toggleAttribute("data-tape-open", tapeOpen);
});
