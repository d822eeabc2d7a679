/** Decides how much each line shows, so that old requests leave room for new events. */
import type { RequestLine, StoryLine } from "@raftarium/narration";
import type { StoryDetail } from "./story-item.tsx";

/** The events after which the steps of an earlier request may no longer describe the cluster. */
const CHANGES = new Set<StoryLine["topic"]>(["fault", "election", "membership", "violation"]);

/** Returns true if the request has finished, and the cluster has changed since. */
export function isSuperseded(request: RequestLine, events: readonly StoryLine[]): boolean {
  return (
    request.outcome !== "waiting" &&
    events.some(({ topic, atUs }) => CHANGES.has(topic) && atUs > request.atUs)
  );
}

/** Returns the detail of an earlier request. A write that did not commit keeps its reason. */
export function requestDetailOf(
  request: RequestLine,
  lastWrite: RequestLine | undefined,
  newest: StoryLine | undefined,
  events: readonly StoryLine[],
): StoryDetail {
  if (request !== lastWrite) return request === newest ? "summary" : "title";
  if (!isSuperseded(request, events)) return "steps";
  return request.outcome === "committed" ? "title" : "summary";
}

/**
 * Summarizes open campaigns, the last victory, and the newest event that has a walkthrough.
 * @param events the lines other than requests, newest first.
 */
export function eventDetailOf(event: StoryLine, events: readonly StoryLine[]): StoryDetail {
  const isCurrent =
    event.topic === "campaign" ||
    event === events.find(({ summary }) => summary !== undefined) ||
    event === events.find(({ replay }) => replay !== undefined);
  return isCurrent ? "summary" : "title";
}
