/** Tells screen readers what each step of a frozen cluster did. A running cluster is not announced. */
import { useEffect } from "react";
import { announce } from "../../state/announcements.ts";
import { useServices } from "../../state/hooks.ts";
import type { UiRecording } from "../../state/recording.ts";
import type { Timeline } from "../../state/timeline.ts";

function followSteps(timeline: Timeline): () => void {
  /** What the listener knows of the frozen cluster, or null while there is none to follow. */
  let told: { readonly recording: UiRecording; version: number; next?: string } | null = null;
  let seenVersion = 0;
  return timeline.subscribe(() => {
    const recording = timeline.recording();
    const { frozen, version } = recording.view();
    if (!frozen || !timeline.getState().live) return void (told = null);
    // A rewind replaces the recording, whose replayed events are not news.
    if (told?.recording !== recording) told = { recording, version };
    else if (version === seenVersion) return;
    seenVersion = version;
    const known = told;
    import("./step-text.ts").then(
      ({ describeEventsSince, describeNextEvent }) =>
        announce(() => {
          if (known !== told || known.version === recording.view().version) return "";
          const events = describeEventsSince(recording, known.version);
          const next = describeNextEvent(recording.view());
          known.version = recording.view().version;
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
  const { timeline } = useServices();
  useEffect(() => followSteps(timeline), [timeline]);
}
