/** Tells screen readers what each step of a frozen cluster did. A running cluster is not announced. */
import { useEffect } from "react";
import { announce } from "../../state/announcements.ts";
import { useServices } from "../../state/hooks.ts";
import type { UiRecording } from "../../state/recording.ts";
import type { Timeline } from "../../state/timeline.ts";

/** Announces the steps until the returned function is called. */
export function followSteps(timeline: Timeline, isSimulated: boolean): () => void {
  /** The last announced moment of the frozen cluster, or null while there is none to follow. */
  let told: { readonly recording: UiRecording; version: number; next?: string } | null = null;
  let seen = { recording: timeline.recording(), version: 0, live: true };
  return timeline.subscribe(() => {
    const recording = timeline.recording();
    const { frozen, version } = recording.view();
    const { live } = timeline.getState();
    const before = seen;
    seen = { recording, version, live };
    if (live && told?.recording === recording && version === before.version) return;
    // A step in the past starts a branch, which reports that it is frozen only with that step.
    const isBranch = !before.live && recording !== before.recording;
    if (!live || !(frozen || isBranch)) {
      told = null;
      return;
    }
    // A rewind replaces the recording, whose replayed events are not news.
    if (told?.recording !== recording) told = { recording, version };
    const known = told;
    import("./step-text.ts").then(
      ({ describeEventsSince, describeNextEvent }) =>
        announce(() => {
          const view = recording.view();
          if (known !== told || !view.frozen || known.version === view.version) return "";
          // The recording is ahead of the page until the next frame, which announces again. Speaking
          // now would put the events before the headline that summarizes them.
          if (view.version !== seen.version) return "";
          const events = describeEventsSince(recording, known.version);
          const next = describeNextEvent(view, isSimulated);
          known.version = view.version;
          // A real node may report its next event late, which then corrects the announced one.
          if (events === "" && (known.next ?? next) === next) return "";
          known.next = next;
          return `${events} ${next}`.trim();
        }, "cluster"),
      () => announce("The step cannot be described, because the server does not respond."),
    );
  });
}

export function useStepAnnouncements(): void {
  const { timeline, simulation } = useServices();
  useEffect(() => followSteps(timeline, simulation !== null), [timeline, simulation]);
}
