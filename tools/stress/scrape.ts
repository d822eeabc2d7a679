/** Reads a node's metrics for a measurement of stalls. */

const lastScrapeMs = new Map<string, number>();

/** Returns the metrics, whose stall gauges cover the time since the previous call for this address. */
export async function scrapeWithNewStalls(address: string): Promise<string> {
  const sinceMs = lastScrapeMs.get(address) ?? Date.now();
  const text = await (await fetch(`http://${address}/metrics?stalls_since=${sinceMs}`)).text();
  lastScrapeMs.set(address, Date.now());
  return text;
}
