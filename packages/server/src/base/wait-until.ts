/** Waits for a condition that no event announces. */

const POLL_MS = 5;

/** Polls until the condition holds or `performance.now()` reaches the deadline. */
export async function waitUntil(condition: () => boolean, deadlineMs: number): Promise<void> {
  while (!condition() && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
