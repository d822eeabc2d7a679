/** Runs the autopilot, whichever panels are open, and shows on the stage that it is on. */
import { capitalized } from "@raftarium/narration";
import { randomLcg } from "d3";
import { useEffect } from "react";
import type { CommandResult } from "../../commands/types.ts";
import { useServices } from "../../state/hooks.ts";
import { showNotice, uiStore } from "../../state/ui.ts";
import { Button } from "../../ui/button.tsx";
import { autopilotPauseMs, nextAutopilotAction } from "./autopilot.ts";

const POLL_MS = 200;
/** A single rejection can be a race with the cluster, but a series means that faults are refused. */
const REJECTIONS_MAX = 3;

export default function RunningAutopilot({ seed }: { readonly seed: number }) {
  const { timeline, source } = useServices();
  useEffect(() => {
    const rng = randomLcg(seed);
    let waitedMs = Infinity;
    let rejectionCount = 0;
    let isStopped = false;
    function onResult({ ok, message }: CommandResult): void {
      rejectionCount = ok ? 0 : rejectionCount + 1;
      if (ok || isStopped) return;
      // No fault was injected, so the next action needs no pause.
      waitedMs = Infinity;
      if (rejectionCount < REJECTIONS_MAX) return;
      uiStore.change({ autopilotSeed: null });
      showNotice(
        `The autopilot has stopped, because its actions are refused. ${capitalized(message)}`,
      );
    }
    const timer = setInterval(() => {
      const { view, live } = timeline.getState();
      if (view.frozen || !live) return;
      waitedMs += POLL_MS;
      if (waitedMs < autopilotPauseMs(view)) return;
      const action = nextAutopilotAction(view, rng);
      if (action === null) return;
      waitedMs = 0;
      void source.commands.act(action).then(onResult);
    }, POLL_MS);
    return () => {
      isStopped = true;
      clearInterval(timer);
    };
  }, [timeline, source, seed]);
  return (
    <Button className="autopilot primary" onClick={() => uiStore.change({ autopilotSeed: null })}>
      Autopilot is on · Stop
    </Button>
  );
}
