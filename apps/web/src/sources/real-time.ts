/**
 * Announces the automatic switch from the default slow motion to real time, and offers to undo it.
 * Programs measure their leases and timeouts in real time, so slow motion breaks them. The
 * playground switches when a program takes a lease, and the web UI when a program connects
 * after the user has opened "Connect your program".
 */
import { speedText } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import { isProgram } from "@raftarium/protocol/headers";
import type { ClusterCommands } from "../commands/types.ts";
import { openPanelsStore } from "../state/open-panels.ts";
import type { Timeline } from "../state/timeline.ts";
import { dismissNotice, showNotice, uiStore, type Notice } from "../state/ui.ts";
import { reportResult } from "../ui/notices.tsx";

/** Returns the current speed if it is slow motion that the user did not choose, and else null. */
function unchosenSlowSpeed({ speed, defaultSpeed }: ClusterView): number | null {
  return speed === defaultSpeed && speed < 1 ? speed : null;
}

/** Follows a live cluster's speed until the returned function is called. */
export function trackClusterSpeed(timeline: Timeline, commands: ClusterCommands): () => void {
  let slowSpeed: number | null = null;
  let isSwitching = false;
  let expectsProgram = false;
  let undo: Notice["action"];

  function withdraw(): void {
    const shown = undo && uiStore.get().notices.find(({ action }) => action === undo);
    if (shown !== undefined) dismissNotice(shown.id);
  }

  function announce(reason: string, before: number): void {
    undo = { label: "Undo", run: () => reportResult(commands.setSpeed(before)) };
    showNotice(`Switched from ${speedText(before)} to real time, ${reason}.`, undo);
  }

  function update(): void {
    // Use the present, even while a past moment is displayed.
    const view = timeline.recording().view();
    if (view.speed < 1) withdraw();
    else if (slowSpeed !== null && isSwitching) {
      announce("because slow motion makes programs time out", slowSpeed);
    } else if (slowSpeed !== null && view.defaultSpeed !== undefined) {
      announce("because a program took a lease", slowSpeed);
    }
    slowSpeed = unchosenSlowSpeed(view);
    expectsProgram ||= openPanelsStore.get().connectOpen;
    const hasProgram = view.clients?.some(isProgram) === true;
    const shouldSwitch = slowSpeed !== null && expectsProgram && hasProgram;
    if (shouldSwitch && !isSwitching) reportResult(commands.setSpeed(1));
    isSwitching = slowSpeed !== null && (isSwitching || shouldSwitch);
  }

  const stops = [timeline.subscribe(update), openPanelsStore.subscribe(update), withdraw];
  return () => stops.forEach((stop) => stop());
}
