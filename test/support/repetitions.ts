/** Thins out repetitions of one check in CI. The nightly suite runs the same files in full. */

/**
 * Returns every `stride`-th item, or all of them in the nightly suite. A file that uses this must be
 * among `REPEATED_FILES` in vitest.config.ts.
 */
export function sampleInCi<Item>(items: readonly Item[], stride: number): readonly Item[] {
  if (process.env["TEST_SCALE"] !== undefined) return items;
  return items.filter((_, at) => at % stride === 0);
}
