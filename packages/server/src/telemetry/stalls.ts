/**
 * Measures event loop stalls. A node that blocks for longer than a heartbeat interval neither sends
 * nor receives meanwhile.
 */

/** The sampling interval. A shorter stall may be missed. */
const SAMPLE_INTERVAL_MS = 5;

/** The gauges cover this period, which is Prometheus's default scrape interval. */
export const STALL_WINDOW_MS = 60_000;

export interface Stall {
  readonly seconds: number;
  /**
   * The most CPU time that the main thread used during one event loop stall. For the rest of the
   * stall, the thread was not running.
   */
  readonly cpuSeconds: number;
}

/** Finds the largest value since any point in time. */
class RecentMaximum {
  /** Each value exceeds all later ones, so the list stays short. */
  readonly #samples: { readonly atMs: number; readonly value: number }[] = [];

  add(atMs: number, value: number): void {
    while ((this.#samples.at(-1)?.value ?? Infinity) <= value) this.#samples.pop();
    this.#samples.push({ atMs, value });
  }

  since(startMs: number): number {
    return this.#samples.find(({ atMs }) => atMs >= startMs)?.value ?? 0;
  }
}

/** Returns this thread's CPU time in microseconds. */
function cpuTimeUs(): number {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}

export class StallMonitor {
  readonly #timer: NodeJS.Timeout;
  #lastMs = performance.now();
  #lastCpuUs = cpuTimeUs();
  readonly #seconds = new RecentMaximum();
  readonly #cpuSeconds = new RecentMaximum();

  constructor() {
    this.#timer = setInterval(() => this.#sample(), SAMPLE_INTERVAL_MS);
    this.#timer.unref();
  }

  /** Returns the longest stall that has ended in the last `windowMs`. */
  longest(windowMs: number): Stall {
    this.#sample();
    const startMs = this.#lastMs - windowMs;
    return { seconds: this.#seconds.since(startMs), cpuSeconds: this.#cpuSeconds.since(startMs) };
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const nowMs = performance.now();
    const nowCpuUs = cpuTimeUs();
    const seconds = (nowMs - this.#lastMs - SAMPLE_INTERVAL_MS) / 1000;
    if (seconds > 0) {
      this.#seconds.add(nowMs, seconds);
      this.#cpuSeconds.add(nowMs, Math.min(seconds, (nowCpuUs - this.#lastCpuUs) / 1e6));
    }
    this.#lastMs = nowMs;
    this.#lastCpuUs = nowCpuUs;
  }
}
