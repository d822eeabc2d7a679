/** Combines the narration of a frozen cluster's events with the reasons that the rules give. */
import { RuleTracer } from "@raftarium/lessons/rules";
import { StepReport } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import type { UiRecording } from "../../state/recording.ts";

export { describeNextEvent } from "@raftarium/narration";

/** Describes the observations that follow the view with the given version. */
export function describeEventsSince(recording: UiRecording, version: number): string {
  // The request that a reply answers may be in the previous chunk.
  const chunks = recording.newest().slice(-2);
  const tracer = new RuleTracer(chunks[0]?.keyframe);
  const report = new StepReport();
  let start: ClusterView | undefined;
  for (const observation of chunks.flatMap(({ observations }) => observations)) {
    if (tracer.view.version < version) tracer.take(observation);
    else {
      const before = tracer.snapshot();
      start ??= before;
      tracer.decisions.length = 0;
      report.take(observation, before, tracer.trace(observation)?.verdict?.text);
    }
  }
  if (start !== undefined) report.compareDiskWaits(start, tracer.snapshot());
  return report.text();
}
