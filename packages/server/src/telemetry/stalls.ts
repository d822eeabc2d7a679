/**
 * How long the event loop stands still: a node that computes for longer than a heartbeat neither
 * hears nor says anything meanwhile.
 */

/** How often it is looked at, milliseconds. A stall shorter than this may go unseen. */
const LOOK_MS = 5;

export interface Stall {
  readonly seconds: number;
  /** The most that this node's own thread computed without a pause; the rest the machine gave to others. */
  readonly processorSeconds: number;
}

const NONE: Stall = { seconds: 0, processorSeconds: 0 };

/** Of this thread, microseconds. Before Node.js 23.9 of the whole process, its helpers included. */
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

  /** The longest since this was asked last. */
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
