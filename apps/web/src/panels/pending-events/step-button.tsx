/** The Step button and its N key, which process what is due next in a frozen cluster. */
import { useRef } from "react";
import { useCommands, useSelector, useTimeline } from "../../state/hooks.ts";
import { lessonNavigation } from "../../state/lesson-navigation.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { uiStore } from "../../state/ui.ts";
import { createStore } from "../../base/store.ts";
import { ActionButton } from "../../ui/action-button.tsx";
import { reportResult } from "../../ui/notices.tsx";
import { useShortcuts } from "../../ui/shortcuts.ts";

/** Holds the controller of the 'Run until' operation while one is in progress. */
export const activeRunUntilStore = createStore<{ readonly run: AbortController | null }>({
  run: null,
});

export function StepButton() {
  const commands = useCommands();
  const frozen = useTimeline((state) => state.view.frozen);
  const hasShortcuts = useSelector(uiStore, (state) => state.hasShortcuts);
  const isBusy = useRef(false);
  /** The number of completed lesson steps when the N key was first pressed. */
  const completedAtKeyDown = useRef(0);

  /** Processes the earliest pending event, unless a step or run is already in progress. */
  const next = () => {
    if (isBusy.current || activeRunUntilStore.get().run !== null) return;
    isBusy.current = true;
    openPanelsStore.change({ pendingOpen: true });
    const stepped = commands.act({ kind: "step", step: { what: "next" } });
    reportResult(stepped);
    void stepped.finally(() => (isBusy.current = false));
  };
  // Holding down the N key steps the cluster repeatedly, one event at a time, until a lesson step
  // is completed.
  useShortcuts(({ key, repeat }) => {
    if (!frozen || (key !== "n" && key !== "N")) return false;
    if (!repeat) completedAtKeyDown.current = lessonNavigation.get().completedSteps;
    if (completedAtKeyDown.current === lessonNavigation.get().completedSteps) next();
    return true;
  });
  return (
    <ActionButton
      label="Step"
      aria-keyshortcuts={hasShortcuts ? "N" : undefined}
      title={`Runs what is due next${hasShortcuts ? " (N; hold the key to repeat)" : ""}`}
      reason={
        commands.unavailable ??
        (frozen ? null : "Freeze the cluster first, then step through its events.")
      }
      onClick={next}
    />
  );
}
