/** Maps times to positions on the timeline bar, and back. */

/**
 * The last five minutes take at least half of the bar, so that the pointer can still reach a recent
 * event after hours. A run of up to ten minutes therefore has a linear scale.
 */
const RECENT_US = 300_000_000;

export interface HistoryScale {
  /** True if the left half of the bar covers more time than the right half. */
  readonly isCompressed: boolean;
  /** Returns the position of a time, from 0 to 1. */
  readonly fractionOf: (us: number) => number;
  readonly timeAt: (fraction: number) => number;
}

const clamp = (fraction: number): number => Math.min(1, Math.max(0, fraction));

// d3's scales would add 7 kB of color and number formatting to the first load.
export function historyScaleOf(fromUs: number, toUs: number): HistoryScale {
  const rightUs = Math.min(RECENT_US, (toUs - fromUs) / 2);
  const leftUs = toUs - fromUs - rightUs;
  const middleUs = fromUs + leftUs;
  return {
    isCompressed: leftUs > rightUs,
    fractionOf: (us) =>
      toUs === fromUs ? 0.5 : clamp(0.5 + (us - middleUs) / (us < middleUs ? leftUs : rightUs) / 2),
    timeAt: (fraction) =>
      middleUs + (2 * clamp(fraction) - 1) * (fraction < 0.5 ? leftUs : rightUs),
  };
}
