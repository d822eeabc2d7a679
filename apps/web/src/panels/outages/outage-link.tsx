/** Links an election's line in 'What happened' to the outage that the election ended. */
import { formatDuration, type StoryLine } from "@raftarium/narration";
import { measureOutage, type Outage } from "@raftarium/observer";
import { createStore } from "../../base/store.ts";
import { useServices, useTimeline } from "../../state/hooks.ts";
import { openPanelsStore } from "../../state/open-panels.ts";
import { TextButton } from "../../ui/button.tsx";

/** The outage that the user chose. It is shown for as long as `newest` is the newest one. */
export type OutageChoice = Record<"chosen" | "newest", Outage["start"]>;

export const outageChoice = createStore<OutageChoice | null>(null);

export function OutageLink({ line }: { readonly line: StoryLine }) {
  const { timeline } = useServices();
  const outage = useTimeline(({ view }) =>
    timeline
      .recording()
      .availability.outages.findLast(
        ({ victory, end }) =>
          victory?.atUs === line.atUs &&
          end !== undefined &&
          end.atUs <= view.timeUs &&
          line.title.some(({ term }) => term === end.term),
      ),
  );
  const durationMs = outage === undefined ? null : measureOutage(outage);
  if (outage === undefined || durationMs === null) return null;
  const open = (): void => {
    const { view, seekUs } = timeline.getState();
    const newest = timeline
      .recording()
      .availability.outagesAt(seekUs ?? view.timeUs)
      .at(-1)!;
    outageChoice.set({ chosen: outage.start, newest: newest.start });
    openPanelsStore.change({ tab: "outages", logOpen: true });
  };
  return (
    <TextButton
      className="outage-link"
      title="Opens the tab that explains this outage"
      onClick={open}
    >
      {formatDuration(durationMs)} without writes
    </TextButton>
  );
}
