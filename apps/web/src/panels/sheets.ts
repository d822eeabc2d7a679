/**
 * Tracks which panels are open. On narrow screens, the log table and the timeline bar open as
 * bottom sheets.
 */
import { createStore } from "../state/store.ts";

export const LOG_TABS = [
  ["log", "Log"],
  ["store", "Store"],
  ["time", "Time"],
] as const;

interface SheetState {
  /** True if the bottom sheet with the Log, Store and Time tabs is open on a narrow screen. */
  readonly logOpen: boolean;
  readonly tapeOpen: boolean;
  /**
   * True if the 'Faults and settings' panel is shown in place of the client panel and the inspector.
   */
  readonly networkOpen: boolean;
  /** True if the 'Connect your program' panel is shown in place of the inspector. */
  readonly connectOpen: boolean;
  readonly tab: (typeof LOG_TABS)[number][0];
  /** True if the request list replaces the event feed. */
  readonly requestsOpen: boolean;
  /** True while the first screen omits the controls that a newcomer does not need yet. */
  readonly isBrief: boolean;
}

export const sheets = createStore<SheetState>({
  logOpen: false,
  tapeOpen: false,
  networkOpen: false,
  connectOpen: false,
  tab: "log",
  requestsOpen: false,
  isBrief: true,
});

// Expose the state as attributes of the root element, so that CSS can change the grid without a
// React render.
sheets.subscribe(() => {
  const { logOpen, tapeOpen } = sheets.get();
  document.documentElement.toggleAttribute("data-log-open", logOpen);
  document.documentElement.toggleAttribute("data-tape-open", tapeOpen);
});
