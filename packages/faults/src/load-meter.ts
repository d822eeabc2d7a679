/** Measures the throughput and latency of generated load over the last second of cluster time. */
import type { LoadView } from "@raftarium/observer";

const SECOND_US = 1_000_000;
/** A load generator skips a write while this many are in flight, which bounds the queues. */
const IN_FLIGHT_MAX = 256;

/** All times are in cluster microseconds. */
export interface LoadMeter {
  /** Returns how many of the writes that are due may be sent, and notes if any are skipped. */
  admit(dueCount: number, inFlightCount: number, nowUs: number): number;
  answered(sentUs: number, nowUs: number): void;
  failed(count: number, nowUs: number): void;
  /** Counts a command that was committed with the error of a definition. */
  rejected(error: string, nowUs: number): void;
  /** Returns the current figures. `speed` converts the latency to wall-clock time. */
  read(nowUs: number, speed: number): LoadView;
}

export function createLoadMeter(requestsPerSecond: number, startUs: number): LoadMeter {
  const intervalUs = SECOND_US / requestsPerSecond;
  const windowUs = Math.max(SECOND_US, 2 * intervalUs);
  /** The recent outcomes, oldest first. Only a success has a latency, and only a rejection an error. */
  let outcomes: Readonly<{ atUs: number; latencyUs: number | null; error?: string }>[] = [];
  let skippedAtUs = -Infinity;

  /**
   * Returns the time that the outcomes span, in which each takes one interval between requests.
   * Dividing by the window instead would make a low rate depend on the moment of reading.
   */
  function spanUs(fromUs: number, nowUs: number): number {
    const [first, last] = [outcomes[0], outcomes.at(-1)];
    if (first === undefined || last === undefined) return Infinity;
    return Math.max(nowUs, last.atUs + intervalUs) - Math.min(first.atUs, fromUs + intervalUs);
  }

  return {
    admit(dueCount, inFlightCount, nowUs) {
      const count = Math.min(dueCount, IN_FLIGHT_MAX - inFlightCount);
      if (count < dueCount) skippedAtUs = nowUs;
      return count;
    },
    answered(sentUs, nowUs) {
      if (sentUs >= startUs) outcomes.push({ atUs: nowUs, latencyUs: nowUs - sentUs });
    },
    failed(count, nowUs) {
      for (let each = 0; each < count; each += 1) outcomes.push({ atUs: nowUs, latencyUs: null });
    },
    rejected(error, nowUs) {
      outcomes.push({ atUs: nowUs, latencyUs: null, error });
    },
    read(nowUs, speed) {
      outcomes = outcomes.filter(({ atUs }) => atUs > nowUs - windowUs);
      const sorted = outcomes.flatMap(({ latencyUs }) => latencyUs ?? []).toSorted((a, b) => a - b);
      const medianUs = sorted[Math.floor(sorted.length / 2)] ?? 0;
      // No response can be expected until one latency after the start.
      const seconds = spanUs(Math.max(nowUs - windowUs, startUs + medianUs), nowUs) / SECOND_US;
      const errors = outcomes.flatMap(({ error }) => error ?? []);
      const lastError = errors.at(-1);
      return {
        requestsPerSecond,
        answeredPerSecond: Math.round(sorted.length / seconds),
        failedPerSecond: Math.round((outcomes.length - sorted.length - errors.length) / seconds),
        latencyMs: Math.round(medianUs / speed) / 1000,
        clusterLatencyMs: Math.round(medianUs) / 1000,
        ...(skippedAtUs > nowUs - windowUs && { inFlightLimit: IN_FLIGHT_MAX }),
        ...(lastError !== undefined && {
          rejected: { perSecond: Math.round(errors.length / seconds), lastError },
        }),
      };
    },
  };
}

/** The number of keys that the load overwrites, small enough for the web UI to show them all. */
export const LOAD_KEY_COUNT = 20;

/** Returns the key of the load's put with this sequence number. */
export function loadKey(number: number): string {
  return `load-${number % LOAD_KEY_COUNT}`;
}
