/** Helpers for time and for sequencing asynchronous tasks. */

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
  });
}

const WALL_MS_MAX = 600_000;

/**
 * Converts cluster time to wall-clock milliseconds. The result is capped, because it would be
 * impractically long at very low speeds.
 */
export function toWallClockMs(clusterMs: number, speed: number): number {
  return Math.min(clusterMs / speed, WALL_MS_MAX);
}

/**
 * Returns a function that runs tasks one at a time. Each task starts when the previous one has
 * settled.
 */
export function createSerialQueue(): <T>(task: () => Promise<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = result.catch(() => {});
    return result;
  };
}
