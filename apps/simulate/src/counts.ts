/** Named counts, which seeds and shards add up. */

export function addCounts(
  totals: Record<string, number>,
  counts: readonly (readonly [name: string, count: number])[],
): void {
  for (const [name, count] of counts) totals[name] = (totals[name] ?? 0) + count;
}

export function isCounts(value: unknown): boolean {
  return typeof value === "object" && value !== null && Object.values(value).every(Number.isFinite);
}
