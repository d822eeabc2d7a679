/** The monotonic clock for timestamps. */

/** Returns the host's monotonic clock in microseconds. All processes on a host share this clock. */
export function nowUs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1_000_000 + Math.floor(nanoseconds / 1000);
}
