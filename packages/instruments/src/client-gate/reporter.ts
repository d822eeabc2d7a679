/**
 * Reports one client's events at a bounded rate. Events beyond a limit are counted and the count is
 * reported, so that a reader never mistakes an omitted event for one that did not happen.
 */
import type { ClientEvent, ClientEventClass, RejectedCalls } from "@raftarium/observer";
import { RepeatTimer } from "./repeats.ts";

/** The size of the token bucket that limits each class of events. */
export const EVENT_BURST = 500;
export const EVENTS_PER_SECOND = 50;
/** The interval at which the counts of calls and of omitted events are reported. */
const COUNT_INTERVAL_MS = 1000;
/** The interval at which merged updates are reported, while they exceed their rate. */
const UPDATE_INTERVAL_MS = 100;
const UPDATES_PER_INTERVAL = 10;
const UPDATE_BURST = 100;
const UPDATES_PER_SECOND = 10;

class TokenBucket {
  readonly #size: number;
  readonly #perSecond: number;
  #tokens: number;
  #updatedMs = performance.now();

  constructor(size: number, perSecond: number) {
    this.#size = size;
    this.#perSecond = perSecond;
    this.#tokens = size;
  }

  take(): boolean {
    const nowMs = performance.now();
    const refill = ((nowMs - this.#updatedMs) * this.#perSecond) / 1000;
    this.#updatedMs = nowMs;
    this.#tokens = Math.min(this.#size, this.#tokens + refill);
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }
}

export class ClientReporter {
  /**
   * Reports an event without rate limiting. Use it for an event that follows from an admitted one.
   */
  readonly report: (event: ClientEvent) => void;
  readonly #buckets = new Map<ClientEventClass, TokenBucket>();
  readonly #omitted = new Map<ClientEventClass, number>();
  readonly #rejected = new Map<string, Omit<RejectedCalls, "count"> & { count: number }>();
  readonly #repeats = new RepeatTimer();
  #okCount = 0;
  #backlogCount = 0;
  #countTimer: NodeJS.Timeout | null = null;
  #countingSinceMs = 0;
  readonly #updates = new Set<() => void>();
  readonly #updateBucket = new TokenBucket(UPDATE_BURST, UPDATES_PER_SECOND);
  #updateTimer: NodeJS.Timeout | null = null;

  constructor(report: (event: ClientEvent) => void) {
    this.report = report;
  }

  /** Returns true if an event of this class may be reported. Otherwise counts it as omitted. */
  admits(eventClass: ClientEventClass): boolean {
    const bucket = this.#buckets.get(eventClass) ?? new TokenBucket(EVENT_BURST, EVENTS_PER_SECOND);
    this.#buckets.set(eventClass, bucket);
    if (bucket.take()) return true;
    this.omit(eventClass);
    return false;
  }

  omit(eventClass: ClientEventClass): void {
    const count = this.#omitted.get(eventClass);
    if (count === undefined) this.report({ kind: "omitted", eventClass, count: 1 });
    this.#omitted.set(eventClass, count === undefined ? 0 : count + 1);
    this.#startCounting();
  }

  /** Records the arrival of a call. `subject` distinguishes the requests of one method. */
  attempt(method: string, subject = "", atMs = performance.now()): void {
    this.#repeats.attempted(method, subject, atMs);
  }

  /** Counts an answered call. `code` is null if the call succeeded. */
  count(method: string, code: string | null, subject = ""): void {
    this.#startCounting();
    this.#repeats.responded(method, subject, code, performance.now());
    if (code === null) this.#okCount += 1;
    else {
      const key = `${method} ${code}`;
      const calls = this.#rejected.get(key) ?? { method, code, count: 0 };
      calls.count += 1;
      this.#rejected.set(key, calls);
    }
  }

  /** Records that a call which `count` has just counted waited for the end of the node's pause. */
  countBacklog(): void {
    this.#backlogCount += 1;
  }

  /**
   * Calls `flush`, which reports the latest value of some state: at once, or later if updates are
   * frequent. Updates with the same `flush` are merged, and none is omitted.
   */
  update(flush: () => void): void {
    if (this.#updates.size === 0 && this.#updateBucket.take()) return flush();
    this.#updates.add(flush);
    this.#updateTimer ??= setInterval(() => this.#flushUpdates(), UPDATE_INTERVAL_MS).unref();
  }

  /** Calls `flush` now if an update of it is waiting. */
  settle(flush: () => void): void {
    if (this.#updates.delete(flush)) flush();
  }

  #flushUpdates(): void {
    let count = 0;
    for (const flush of this.#updates) {
      this.settle(flush);
      count += 1;
      if (count === UPDATES_PER_INTERVAL) return;
    }
    clearInterval(this.#updateTimer ?? undefined);
    this.#updateTimer = null;
  }

  #startCounting(): void {
    if (this.#countTimer !== null) return;
    this.#countingSinceMs = performance.now();
    this.#countTimer = setTimeout(() => this.#reportCounts(), COUNT_INTERVAL_MS).unref();
  }

  #reportCounts(): void {
    this.#countTimer = null;
    if (this.#okCount > 0 || this.#rejected.size > 0) {
      const durationUs = Math.round((performance.now() - this.#countingSinceMs) * 1000);
      const rejected = [...this.#rejected.values()];
      const repeated = this.#repeats.take();
      const backlog = this.#backlogCount > 0 && { backlogCount: this.#backlogCount };
      const counts = { durationUs, okCount: this.#okCount, rejected, ...backlog };
      this.report({ kind: "calls", ...counts, ...(repeated !== undefined && { repeated }) });
    }
    for (const [eventClass, count] of this.#omitted) {
      if (count > 0) this.report({ kind: "omitted", eventClass, count });
    }
    this.#okCount = 0;
    this.#backlogCount = 0;
    this.#rejected.clear();
    this.#omitted.clear();
  }
}
