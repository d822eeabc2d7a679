/**
 * Measures event loop stalls. A node that blocks for longer than a heartbeat interval neither sends
 * nor receives meanwhile.
 */

/** The sampling interval. A shorter stall may be missed. */
const SAMPLE_INTERVAL_MS = 5;

export interface Stall {
  readonly seconds: number;
  /**
   * The most CPU time that the main thread used during one event loop stall. For the rest of the
   * stall, the thread was not running.
   */
  readonly cpuSeconds: number;
}

const NONE: Stall = { seconds: 0, cpuSeconds: 0 };

/**
 * Returns this thread's CPU time in microseconds. Before Node.js 23.9, it covers all threads of the
 * process.
 */
function cpuTimeUs(): number {
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return user + system;
}

export class StallMonitor {
  readonly #timer: NodeJS.Timeout;
  #lastMs = performance.now();
  #lastCpuUs = cpuTimeUs();
  #longest = NONE;

  constructor() {
    this.#timer = setInterval(() => this.#sample(), SAMPLE_INTERVAL_MS);
    this.#timer.unref();
  }

  /** Returns the longest stall since the previous call. */
  take(): Stall {
    this.#sample();
    const longest = this.#longest;
    this.#longest = NONE;
    return longest;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const nowMs = performance.now();
    const nowCpuUs = cpuTimeUs();
    const seconds = (nowMs - this.#lastMs - SAMPLE_INTERVAL_MS) / 1000;
    if (seconds > 0) {
      const busySeconds = Math.min(seconds, (nowCpuUs - this.#lastCpuUs) / 1e6);
      this.#longest = {
        seconds: Math.max(seconds, this.#longest.seconds),
        cpuSeconds: Math.max(busySeconds, this.#longest.cpuSeconds),
      };
    }
    this.#lastMs = nowMs;
    this.#lastCpuUs = nowCpuUs;
  }
}
