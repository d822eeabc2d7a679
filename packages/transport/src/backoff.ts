/**
 * The initial reconnect backoff, measured from the start of one attempt to the start of the next.
 */
export const BACKOFF_MS_MIN = 20;
const BACKOFF_MS_MAX = 500;

/**
 * Returns an exponential backoff with jitter, so that peers do not redial in lockstep. `random`
 * returns a number in [0, 1).
 */
export function backoffMsAfter(failures: number, random: () => number): number {
  if (failures === 0) return 0;
  const doubled = BACKOFF_MS_MIN * 2 ** Math.min(failures - 1, 10);
  return Math.min(doubled, BACKOFF_MS_MAX) * (0.5 + 0.5 * random());
}
