/** The status bar's count of findings. It also announces each new finding of a live cluster. */
import { useEffect } from "react";
import { useSelector, useTimeline } from "../../state/hooks.ts";
import { showNotice } from "../../state/ui.ts";
import { openPanelsStore, showFindings } from "../../state/open-panels.ts";
import { clientFindingKey, useFindings } from "./use-findings.ts";

/** The key of the last announced finding. */
let announced = "";

export default function FindingsStatus() {
  const findings = useFindings();
  const isOpen = useSelector(openPanelsStore, (state) => state.findingsOpen);
  const isConnected = useTimeline(({ connection }) => connection.state === "open");
  const newest = findings.at(-1);
  useEffect(() => {
    if (newest === undefined || clientFindingKey(newest) === announced) return;
    announced = clientFindingKey(newest);
    if (!isConnected || openPanelsStore.get().findingsOpen) return;
    // Identical notices replace each other, so a burst of findings shows only one. The notice has
    // no button, because it would then stay open and cover the status bar.
    showNotice("There is a new finding about a client. Open Findings in the status bar.");
  }, [newest, isConnected]);
  return (
    <button
      type="button"
      className="status-button"
      aria-expanded={isOpen}
      onClick={() =>
        isOpen ? openPanelsStore.change({ findingsOpen: false }) : showFindings(null)
      }
    >
      <strong>Findings: {findings.length}</strong>
    </button>
  );
}
