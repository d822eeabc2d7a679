/** Opens the finding that `?finding=` names: by its position, counted from 1, or by its kind. */
import type { ClientFinding } from "@raftarium/observer";
import { seekTo } from "../../state/seek.ts";
import type { Timeline } from "../../state/timeline.ts";
import { showNotice, uiStore } from "../../state/ui.ts";
import { openPanelsStore, showFindings } from "../../state/open-panels.ts";

/** Shows a finding at its moment, with its client selected and the program's output beside it. */
export function showMoment(timeline: Timeline, finding: ClientFinding): void {
  timeline.pause();
  seekTo(timeline, finding.atUs);
  uiStore.change({ selectedClientId: finding.clientId, selectedNodeId: null });
  showFindings(finding);
  if (timeline.recording().view().output !== undefined) openPanelsStore.change({ tab: "output" });
}

export function followLink(timeline: Timeline, name: string): void {
  const follow = (): void => {
    const { nodes, findings = [] } = timeline.recording().view();
    if (nodes.length === 0 || timeline.getState().isLoadingHistory) return;
    stop();
    const finding = findings[Number(name) - 1] ?? findings.find(({ kind }) => kind === name);
    if (finding !== undefined) return showMoment(timeline, finding);
    showNotice(
      `Finding ${name} from the link was not found. Findings in this recording: ${findings.length}.`,
    );
  };
  const stop = timeline.subscribe(follow);
  follow();
}
