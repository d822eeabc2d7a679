/** The playground's logs, enlarged to take the stage. */
import { openPanelsStore } from "../state/open-panels.ts";
import { useThrottledView } from "../state/hooks.ts";
import { Button } from "../ui/button.tsx";
import { LogStage } from "./log-stage.tsx";

export default function EnlargedLog() {
  return (
    <div className="scene scrolls" data-shows="logs">
      <LogStage view={useThrottledView().view} marks={[]} />
      <Button autoFocus onClick={() => openPanelsStore.change({ isLogEnlarged: false })}>
        Show the ring
      </Button>
    </div>
  );
}
