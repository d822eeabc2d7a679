/** Measures how long writes were unavailable although a quorum was connected. */

/**
 * Returns true if a majority of the hosts are healthy and all reach each other in both directions.
 */
export function isQuorumConnected(
  hostCount: number,
  healthy: readonly number[],
  reaches: (source: number, target: number) => boolean,
): boolean {
  const majority = Math.floor(hostCount / 2) + 1;
  const extend = (connected: readonly number[], from: number): boolean =>
    connected.length >= majority ||
    healthy.some(
      (host, at) =>
        at >= from &&
        connected.every((other) => reaches(host, other) && reaches(other, host)) &&
        extend([...connected, host], at + 1),
    );
  return extend([], 0);
}

export interface Outage {
  readonly fromMs: number;
  readonly durationMs: number;
}

/**
 * Records acknowledged writes and quorum changes. Times are in milliseconds of one clock and must
 * be recorded in order.
 */
export class Availability {
  readonly #writes: number[] = [];
  /** The time of each change in the cluster, and whether a quorum was connected afterward. */
  readonly #changes: { readonly atMs: number; readonly connected: boolean }[] = [];

  recordWrite(atMs: number): void {
    this.#writes.push(atMs);
  }

  recordChange(atMs: number, connected: boolean): void {
    this.#changes.push({ atMs, connected });
  }

  /**
   * Returns the longest time without a write while a quorum was connected, and the fraction of the
   * run during which a quorum was connected.
   */
  summary(endMs: number): {
    longest: Outage;
    /**
     * The 99th percentile of the time from the start or end of a fault to the next acknowledged
     * write.
     */
    recoveryP99Ms: number;
    connectedShare: number;
  } {
    const spans = this.#connectedSpans(endMs);
    let longest: Outage = { fromMs: 0, durationMs: 0 };
    for (const [fromMs, untilMs] of spans) {
      const within = this.#writes.filter((atMs) => atMs > fromMs && atMs < untilMs);
      let lastMs = fromMs;
      for (const atMs of [...within, untilMs]) {
        if (atMs - lastMs > longest.durationMs)
          longest = { fromMs: lastMs, durationMs: atMs - lastMs };
        lastMs = atMs;
      }
    }
    const connectedMs = spans.reduce((sum, [fromMs, untilMs]) => sum + untilMs - fromMs, 0);
    const beganMs = this.#changes[0]?.atMs ?? endMs;
    return {
      longest,
      recoveryP99Ms: this.#recoveryP99Ms(spans),
      connectedShare: connectedMs / Math.max(1, endMs - beganMs),
    };
  }

  #connectedSpans(endMs: number): (readonly [number, number])[] {
    const spans: [number, number][] = [];
    let open: number | null = null;
    for (const { atMs, connected } of [...this.#changes, { atMs: endMs, connected: false }]) {
      if (connected) open ??= atMs;
      else if (open !== null) {
        spans.push([open, atMs]);
        open = null;
      }
    }
    return spans;
  }

  #recoveryP99Ms(spans: readonly (readonly [number, number])[]): number {
    const recoveries = this.#changes.flatMap(({ atMs, connected }) => {
      const untilMs = spans.find(([from, until]) => from <= atMs && atMs < until)?.[1];
      if (!connected || untilMs === undefined) return [];
      return [Math.min(untilMs, this.#writes.find((write) => write >= atMs) ?? untilMs) - atMs];
    });
    const sorted = recoveries.toSorted((left, right) => left - right);
    return sorted[Math.ceil(sorted.length * 0.99) - 1] ?? 0;
  }
}
