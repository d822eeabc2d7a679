/** Estimates the cluster's clock from the timestamps of observations. */

/**
 * An estimate of the offset between the browser's and the cluster's clocks expires after twice this
 * time, because the clocks diverge when a laptop sleeps.
 */
const WINDOW_MS = 5000;

/**
 * Creates an estimator of the cluster's current time. Each observation's timestamp is a lower bound
 * on that time, so the largest recent offset is the best estimate.
 */
export function createClusterClock() {
  let offsetUs = -Infinity;
  let previousOffsetUs = -Infinity;
  let windowFromMs = 0;
  return {
    /** Records that an observation with timestamp `timeUs` arrived at local time `atMs`. */
    observe(timeUs: number, atMs: number): void {
      if (atMs - windowFromMs > WINDOW_MS) {
        previousOffsetUs = offsetUs;
        offsetUs = -Infinity;
        windowFromMs = atMs;
      }
      offsetUs = Math.max(offsetUs, timeUs - atMs * 1000);
    },
    /** Returns the estimated cluster time, or 0 before the first observation. */
    nowUs(atMs: number): number {
      const offset = Math.max(offsetUs, previousOffsetUs);
      return offset === -Infinity ? 0 : atMs * 1000 + offset;
    },
  };
}
