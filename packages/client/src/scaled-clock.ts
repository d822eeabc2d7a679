/** A clock whose rate can change. */
import type { Timers } from "@raftarium/client-core";

export class ScaledClock implements Timers {
  #rate = 1;
  #sinceMs = performance.now();
  #elapsedMs = 0;
  /** The function that sets each pending timer for the current rate. */
  readonly #timers = new Set<() => void>();
  readonly #keepsProcessAlive: boolean;

  constructor({ keepsProcessAlive = false } = {}) {
    this.#keepsProcessAlive = keepsProcessAlive;
  }

  nowMs(): number {
    return this.#elapsedMs + (performance.now() - this.#sinceMs) * this.#rate;
  }

  /** Sets the milliseconds that pass in each real millisecond. A rate of 0 freezes the clock. */
  setRate(rate: number): void {
    if (rate === this.#rate) return;
    this.#elapsedMs = this.nowMs();
    this.#sinceMs = performance.now();
    this.#rate = rate;
    for (const arm of this.#timers) arm();
  }

  after(delayMs: number, task: () => void): () => void {
    const dueMs = this.nowMs() + delayMs;
    let timer: NodeJS.Timeout | undefined;
    const cancel = (): void => {
      clearTimeout(timer);
      this.#timers.delete(arm);
    };
    const fire = (): void => {
      // Node.js can run a timer a fraction of a millisecond early.
      if (this.nowMs() < dueMs) return arm();
      cancel();
      task();
    };
    const arm = (): void => {
      clearTimeout(timer);
      if (this.#rate === 0) return;
      timer = setTimeout(fire, Math.max(0, dueMs - this.nowMs()) / this.#rate);
      if (!this.#keepsProcessAlive) timer.unref();
    };
    this.#timers.add(arm);
    arm();
    return cancel;
  }
}
