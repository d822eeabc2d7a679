/** The 'What if…' button, which copies the frozen live cluster into a simulation. */
import { customMachineOf } from "@raftarium/observer";
import { useSelector, useServices, useTimeline } from "../../state/hooks.ts";
import { showError, uiStore } from "../../state/ui.ts";
import { TextButton } from "../../ui/button.tsx";

export function WhatIfButton() {
  const { source, timeline, simulation, open } = useServices();
  const isLive = useTimeline(
    ({ seekUs, connection }) => seekUs === null && connection.state !== "recorded",
  );
  // The simulator in the browser has only the key-value store.
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  const copying = useSelector(uiStore, (state) => state.copying);
  const go = () => {
    if (copying) return;
    uiStore.change({ copying: true });
    void import("../../sources/what-if.ts")
      .then(({ whatIf }) => whatIf(source, timeline.getState().view))
      .then((copy) => open(copy, copy))
      .catch(showError)
      .finally(() => uiStore.change({ copying: false }));
  };
  if (simulation !== null || !isLive || isCustom) return null;
  return (
    <TextButton
      aria-disabled={copying}
      title="Continues from this moment in a simulation, and leaves the real cluster unchanged"
      onClick={go}
    >
      {copying ? "Copying…" : "What if…"}
    </TextButton>
  );
}
