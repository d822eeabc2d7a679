/** The clocks and timers of Node.js. */
import type { EventLoop } from "@raftarium/services";

/** Returns the host's monotonic clock in microseconds. All processes on a host share this clock. */
export function nowUs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000);
}

/** The event loop of this process. Its timers do not keep the process alive. */
export const NODE_LOOP: EventLoop = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs, task) {
    const timer = setTimeout(task, delayMs).unref();
    return () => clearTimeout(timer);
  },
  every(intervalMs, task) {
    const timer = setInterval(task, intervalMs).unref();
    return () => clearInterval(timer);
  },
  soon: (task) => void setImmediate(task),
};

const POLL_MS = 5;

/** Polls until the condition holds or `performance.now()` reaches the deadline. */
export async function waitUntil(condition: () => boolean, deadlineMs: number): Promise<void> {
  while (!condition() && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
