/** The clocks and timers of Node.js. */
export { NODE_LOOP } from "@raftarium/system/event-loop";

/** Returns the host's monotonic clock in microseconds. All processes on a host share this clock. */
export function nowUs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000);
}

const POLL_MS = 5;

/** Polls until the condition holds or `performance.now()` reaches the deadline. */
export async function waitUntil(condition: () => boolean, deadlineMs: number): Promise<void> {
  while (!condition() && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
