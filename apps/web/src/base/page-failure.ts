/** Describes an unexpected failure of a part of the page. */

/** An error whose message already says what to do. */
export class PageFailure extends Error {
  /** @param subject the part that failed, such as "The simulation". */
  constructor(subject: string, reason: string) {
    super(
      `${subject} failed (${reason}). Reload the page. If it fails again, try another browser.`,
    );
  }
}

/** Converts a worker's `error` event, which has no message if the worker did not load. */
export function workerFailureOf(subject: string, { message }: Partial<ErrorEvent>): PageFailure {
  return new PageFailure(subject, message || "its code could not be loaded");
}
