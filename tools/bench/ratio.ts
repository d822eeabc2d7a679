/** Estimates a ratio from paired benchmark rounds, and formats it with the digits that they support. */

/** An estimate with its 95 % confidence interval. The bounds are NaN if there was only one round. */
export interface Ratio {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

/** The 0.975 quantiles of Student's t distribution with 1 to 10 degrees of freedom. */
const T_QUANTILES = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228];

function tQuantile(degrees: number): number {
  // Beyond the table, this approximation is within 0.2 %.
  return T_QUANTILES[degrees - 1] ?? 1.96 + 2.4 / (degrees - 1);
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** The quotient of two geometric means equals the geometric mean of the rounds' ratios. */
export function geometricMean(values: readonly number[]): number {
  return Math.exp(mean(values.map(Math.log)));
}

/**
 * Returns the geometric mean of `ours[round] / theirs[round]`, with a paired t interval on the
 * logarithms. Pairing adjacent rounds cancels slow changes in the host's speed.
 */
export function ratioOf(ours: readonly number[], theirs: readonly number[]): Ratio {
  const logs = ours.map((value, round) => Math.log(value / theirs[round]!));
  const center = mean(logs);
  const degrees = logs.length - 1;
  const standardError = Math.sqrt(mean(logs.map((log) => (log - center) ** 2)) / degrees);
  const margin = tQuantile(degrees) * standardError;
  return {
    value: Math.exp(center),
    low: Math.exp(center - margin),
    high: Math.exp(center + margin),
  };
}

/**
 * Formats a ratio, such as `1.04 (0.98 to 1.10)`. It has two decimals only if the margin is under
 * 0.1, and the bounds are rounded outward.
 */
export function formatRatio({ value, low, high }: Ratio): string {
  if (Number.isNaN(low)) return `${value.toFixed(1)} (no interval)`;
  const decimals = high - low < 0.2 ? 2 : 1;
  const scale = 10 ** decimals;
  const [from, to] = [Math.floor(low * scale) / scale, Math.ceil(high * scale) / scale];
  return `${value.toFixed(decimals)} (${from.toFixed(decimals)} to ${to.toFixed(decimals)})`;
}

/** Formats a rate with two significant digits, because the host's speed varies by more than 1 %. */
export function formatRate(perSecond: number): string {
  return `${perSecond.toLocaleString("en-US", { maximumSignificantDigits: 2 })}/s`;
}
