/** Marks the requests of lessons, so that a cluster's history tells them from the user's own. */

/** Begins the ids of the requests that delete a lesson's keys from real processes before it starts. */
export const RESET_REQUEST_PREFIX = "lesson-without-";

/** Returns true if a lesson sent the request, by itself or through the web UI's client form. */
export function isLessonRequest(requestId: string): boolean {
  return /^(?:page-)?lesson-/u.test(requestId);
}
