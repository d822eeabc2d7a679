/** Chooses the get that the stage marks. */
import { labelOf, memoizeLast, sanitizeForDisplay, bytesOf } from "@raftarium/bytes";
import type { FollowedRead } from "@raftarium/narration";
import type { ClusterView, Observation } from "@raftarium/observer";
import type { ClientResponse } from "../commands/types.ts";
import { pageRequests, responseAt } from "../state/page-requests.ts";
import type { UiRecording } from "../state/recording.ts";

/** Labeling a large value is too slow to repeat for each view. */
const labelValue = memoizeLast(({ value, valueBytes }: ClientResponse): string | null =>
  value === null ? null : sanitizeForDisplay(labelOf(valueBytes ?? bytesOf(value))),
);

/** Returns the uncompressed observations from shortly before `fromUs` up to the view. */
function listObservations(
  recording: UiRecording,
  fromUs: number,
  view: ClusterView,
): Observation[] {
  const chunks = recording.newest().filter(({ keyframe }) => keyframe.version < view.version);
  // The leader's last heartbeat before the read may be in the previous chunk.
  const first = chunks.findLastIndex(({ keyframe }) => keyframe.timeUs < fromUs) - 1;
  return chunks
    .slice(Math.max(0, first))
    .flatMap(({ keyframe, observations }) =>
      observations.slice(0, view.version - keyframe.version),
    );
}

/**
 * Returns the page's latest request if it is a get that still waits, or that has succeeded with no
 * fault or election after it.
 */
export function findFollowedRead(view: ClusterView, recording: UiRecording): FollowedRead | null {
  const tracked = pageRequests.get().find(({ requestId }) => view.requests.has(requestId));
  if (tracked?.operation !== "get" || tracked.isCustom === true) return null;
  const request = view.requests.get(tracked.requestId)!;
  const { outcome, abandoned, startedAtUs, finishedAtUs } = request;
  const response = responseAt(tracked, view);
  if (outcome === "ok" && response?.outcome === "ok") {
    const isOutdated = recording.story
      .linesAt(view)
      .some(({ topic, atUs }) => ["fault", "election"].includes(topic) && atUs > finishedAtUs!);
    return isOutdated ? null : { request, value: labelValue(response) };
  }
  // A node reports its response before the page receives it, and may hold a canceled request.
  const isWaiting =
    outcome === null
      ? abandoned !== true && (response === null || tracked.isCanceled !== true)
      : outcome === "ok" && response === null;
  return isWaiting
    ? { request, observations: listObservations(recording, startedAtUs, view) }
    : null;
}
