/** Compares the writes that a program completes during a fault with its steady rate. */

/** The times of one process's writes in a period. */
export interface WriteSample {
  readonly durationUs: number;
  readonly timesUs: readonly number[];
}

export interface WriteShortfall {
  readonly expectedCount: number;
  readonly completedCount: number;
}

/** A program that loses its share of the writes at one of five nodes is below this. */
const COMPLETED_SHARE_MIN = 0.85;
const DEVIATIONS_MIN = 3;
/** Each end of each period may cut off a write. */
const ROUNDING_COUNT = 2;

/** Returns the totals of all processes if far fewer writes completed than random variation explains. */
export function findWriteShortfall(
  processes: readonly (readonly [steady: WriteSample, faulty: WriteSample])[],
): WriteShortfall | null {
  let [expectedCount, completedCount, variance] = [0, 0, 0];
  for (const [steady, faulty] of processes) {
    const scale = faulty.durationUs / steady.durationUs;
    const count = steady.timesUs.length * scale;
    expectedCount += count;
    completedCount += faulty.timesUs.length;
    variance += dispersion(steady) * count * (1 + scale);
  }
  const noise = DEVIATIONS_MIN * Math.sqrt(variance) + ROUNDING_COUNT * processes.length;
  const isLow =
    completedCount < Math.min(COMPLETED_SHARE_MIN * expectedCount, expectedCount - noise);
  return isLow ? { expectedCount: Math.round(expectedCount), completedCount } : null;
}

/** Returns the intervals' squared coefficient of variation: 0 for a timer, 1 for random arrivals. */
function dispersion({ durationUs, timesUs }: WriteSample): number {
  const sorted = timesUs.toSorted((a, b) => a - b);
  // The pauses before the first write and after the last one form one interval.
  const shares = sorted.map(
    (us, at) => ((sorted[at + 1] ?? sorted[0]! + durationUs) - us) / durationUs,
  );
  return Math.max(0, shares.length * shares.reduce((sum, share) => sum + share ** 2, 0) - 1);
}
