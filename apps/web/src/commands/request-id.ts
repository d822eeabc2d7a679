/** Generates ids for the requests that this tab sends to the cluster. */

/** Random id that distinguishes this tab's requests from those of other tabs. */
const tabId = crypto.getRandomValues(new Uint32Array(1))[0]?.toString(16).padStart(8, "0");
let count = 0;

/** @param isInLesson marks the id for `isLessonRequest`. */
export function nextRequestId(isInLesson = false): string {
  count += 1;
  return `page-${isInLesson ? "lesson-" : ""}${tabId}-${count}`;
}
