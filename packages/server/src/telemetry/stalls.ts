/**
 * Measures event loop stalls. A node that blocks for longer than a heartbeat interval neither sends
 * nor receives meanwhile.
 */

/** The sampling interval. A shorter stall may be missed. */
const LOOK_MS = 5;

export interface Stall {
  readonly seconds: number;
  /**
   * The most CPU time that the main thread used in one stall. During the rest of a stall it was not
   * running.
   */
  readonly processorSeconds: number;
}

const NONE: Stall = { seconds: 0, processorSeconds: 0 };

/**
 * Returns this thread's CPU time in microseconds. Before Node.js 23.9, it covers all threads of the
 * process.
 */
function processorUs(): number {
  const { user, system } = process.threadCpuUsage?.() ?? process.cpuUsage();
  return user + system;
}

export class StallWatch {
  readonly #timer: NodeJS.Timeout;
  #lastMs = performance.now();
  #lastProcessorUs = processorUs();
  #longest = NONE;

  constructor() {
    this.#timer = setInterval(() => this.#look(), LOOK_MS);
    this.#timer.unref();
  }

  /** Returns the longest stall since the previous call. */
  take(): Stall {
    this.#look();
    const longest = this.#longest;
    this.#longest = NONE;
    return longest;
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const nowMs = performance.now();
    const nowProcessorUs = processorUs();
    const seconds = (nowMs - this.#lastMs - LOOK_MS) / 1000;
    if (seconds > 0) {
      const computed = Math.min(seconds, (nowProcessorUs - this.#lastProcessorUs) / 1e6);
      this.#longest = {
        seconds: Math.max(seconds, this.#longest.seconds),
        processorSeconds: Math.max(computed, this.#longest.processorSeconds),
      };
    }
    this.#lastMs = nowMs;
    this.#lastProcessorUs = nowProcessorUs;
  }
}
