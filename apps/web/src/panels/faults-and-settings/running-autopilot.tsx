/** Runs the autopilot, whichever panels are open, and shows on the stage that it is on. */
import { randomLcg } from "d3";
import { useEffect } from "react";
import { useServices } from "../../state/hooks.ts";
import { uiStore } from "../../state/ui.ts";
import { Button } from "../../ui/button.tsx";
import { autopilotPauseMs, nextAutopilotAction } from "./autopilot.ts";

const POLL_MS = 200;

export default function RunningAutopilot({ seed }: { readonly seed: number }) {
  const { timeline, source } = useServices();
  useEffect(() => {
    const rng = randomLcg(seed);
    let waitedMs = Infinity;
    const timer = setInterval(() => {
      const { view, live } = timeline.getState();
      if (view.frozen || !live) return;
      waitedMs += POLL_MS;
      if (waitedMs < autopilotPauseMs(view)) return;
      const action = nextAutopilotAction(view, rng);
      if (action === null) return;
      waitedMs = 0;
      // Rejections are ignored, because the autopilot tries again after the pause.
      void source.commands.act(action);
    }, POLL_MS);
    return () => clearInterval(timer);
  }, [timeline, source, seed]);
  return (
    <Button className="autopilot primary" onClick={() => uiStore.change({ autopilotSeed: null })}>
      Autopilot is on · Stop
    </Button>
  );
}
