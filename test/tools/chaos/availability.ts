/** Measures how long writes were unavailable although a quorum was connected. */

/**
 * Returns true if a majority of the hosts are healthy and all reach each other in both directions.
 */
export function isMajorityJoined(
  hostCount: number,
  able: readonly number[],
  reaches: (source: number, target: number) => boolean,
): boolean {
  const majority = Math.floor(hostCount / 2) + 1;
  const extend = (joined: readonly number[], from: number): boolean =>
    joined.length >= majority ||
    able.some(
      (host, at) =>
        at >= from &&
        joined.every((other) => reaches(host, other) && reaches(other, host)) &&
        extend([...joined, host], at + 1),
    );
  return extend([], 0);
}

export interface Silence {
  readonly fromMs: number;
  readonly lastingMs: number;
}

/**
 * Records acknowledged writes and quorum changes. Times are in milliseconds of one clock and must
 * be recorded in order.
 */
export class Availability {
  readonly #writes: number[] = [];
  /** The time of each change in the cluster, and whether a quorum was connected afterwards. */
  readonly #changes: { readonly atMs: number; readonly joined: boolean }[] = [];

  wrote(atMs: number): void {
    this.#writes.push(atMs);
  }

  changed(atMs: number, joined: boolean): void {
    this.#changes.push({ atMs, joined });
  }

  /**
   * Returns the longest time without a write while a quorum was connected, and the share of the
   * time during which one was.
   */
  summary(endMs: number): {
    longest: Silence;
    /**
     * The 99th percentile of the time from the start or end of a fault to the next acknowledged
     * write.
     */
    recoveryMs99: number;
    joinedShare: number;
  } {
    const spans = this.#joinedSpans(endMs);
    let longest: Silence = { fromMs: 0, lastingMs: 0 };
    for (const [fromMs, untilMs] of spans) {
      const within = this.#writes.filter((atMs) => atMs > fromMs && atMs < untilMs);
      let lastMs = fromMs;
      for (const atMs of [...within, untilMs]) {
        if (atMs - lastMs > longest.lastingMs)
          longest = { fromMs: lastMs, lastingMs: atMs - lastMs };
        lastMs = atMs;
      }
    }
    const joinedMs = spans.reduce((sum, [fromMs, untilMs]) => sum + untilMs - fromMs, 0);
    const beganMs = this.#changes[0]?.atMs ?? endMs;
    return {
      longest,
      recoveryMs99: this.#recoveryMs99(spans),
      joinedShare: joinedMs / Math.max(1, endMs - beganMs),
    };
  }

  #joinedSpans(endMs: number): (readonly [number, number])[] {
    const spans: [number, number][] = [];
    let open: number | null = null;
    for (const { atMs, joined } of [...this.#changes, { atMs: endMs, joined: false }]) {
      if (joined) open ??= atMs;
      else if (open !== null) {
        spans.push([open, atMs]);
        open = null;
      }
    }
    return spans;
  }

  #recoveryMs99(spans: readonly (readonly [number, number])[]): number {
    const recoveries = this.#changes.flatMap(({ atMs, joined }) => {
      const untilMs = spans.find(([from, until]) => from <= atMs && atMs < until)?.[1];
      if (!joined || untilMs === undefined) return [];
      return [Math.min(untilMs, this.#writes.find((write) => write >= atMs) ?? untilMs) - atMs];
    });
    const sorted = recoveries.toSorted((left, right) => left - right);
    return sorted[Math.ceil(sorted.length * 0.99) - 1] ?? 0;
  }
}
