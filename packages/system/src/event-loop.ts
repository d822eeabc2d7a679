/** The clocks and timers of Node.js, in the shape of the services' `EventLoop`. */

/** The event loop of this process. Its timers do not keep the process alive. */
export const NODE_LOOP = {
  nowMs: (): number => performance.now(),
  wallMs: (): number => Date.now(),
  after(delayMs: number, task: () => void): () => void {
    const timer = setTimeout(task, delayMs).unref();
    return () => clearTimeout(timer);
  },
  every(intervalMs: number, task: () => void): () => void {
    const timer = setInterval(task, intervalMs).unref();
    return () => clearInterval(timer);
  },
  soon: (task: () => void): void => void setImmediate(task),
};

/** Returns the host's monotonic clock in microseconds. All processes on a host share this clock. */
export function nowUs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000);
}
