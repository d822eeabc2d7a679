/** The values that the page offers for links and timeouts. A test tries every request under each. */

export const DELAYS_MS: readonly number[] = [0, 5, 20, 50, 100, 200, 500];
export const RATES: readonly number[] = [0, 0.01, 0.05, 0.1, 0.2, 0.5];
export const ONE_LINK_DELAYS_MS: readonly number[] = [...DELAYS_MS, 1000];
export const ONE_LINK_LOSSES: readonly number[] = [0, 0.05, 0.1, 0.3, 0.5, 0.9];
export const HEARTBEATS_MS: readonly number[] = [10, 20, 50, 100, 200, 400];
export const TIMEOUTS_MS: readonly number[] = [50, 100, 150, 300, 600, 1000, 2000];
export const SPREADS_MS: readonly number[] = [0, 10, 50, 150, 300, 600, 1000];
