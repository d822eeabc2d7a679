/**
 * Queues the events that reach a process while it is paused or busy, and runs them in order
 * afterward. Each incarnation of a process has its own backlog.
 */
import type { Timeline } from "../base/timeline.ts";

/** Maximum number of missed ticks that are delivered late, as in the real server's tick source. */
const CATCH_UP_TICKS_MAX = 3;

export class ProcessEventBacklog {
  readonly #timeline: Timeline;
  /** Runs a task inside the process. */
  readonly #run: (task: () => void) => void;
  #tasks: (() => void)[] = [];
  #busyUntilUs = 0;
  /** Number of queued ticks. */
  #ticks = 0;
  isPaused = false;

  constructor(timeline: Timeline, run: (task: () => void) => void) {
    this.#timeline = timeline;
    this.#run = run;
  }

  /** True while the process is paused or busy and cannot handle events. */
  get isBlocked(): boolean {
    return this.isPaused || this.#busyUntilUs > this.#timeline.nowUs();
  }

  push(task: () => void): void {
    this.#tasks.push(task);
  }

  /** Queues a tick, or drops it and queues `onLost` before all other tasks. */
  pushTick(tick: () => void, onLost: () => void): void {
    if (this.isPaused || this.#ticks === CATCH_UP_TICKS_MAX) {
      if (this.#tasks[0] !== onLost) this.#tasks.unshift(onLost);
      return;
    }
    this.#ticks += 1;
    this.push(() => {
      this.#ticks -= 1;
      tick();
    });
  }

  /** Blocks the process for `us` more microseconds. Returns the total remaining blocked time. */
  occupy(us: number): number {
    const nowUs = this.#timeline.nowUs();
    this.#busyUntilUs = this.clockUs + us;
    const blockedUs = this.#busyUntilUs - nowUs;
    this.#timeline.after(blockedUs, () => this.drain());
    return blockedUs;
  }

  /** The time at which the process finishes its current computation. */
  get clockUs(): number {
    return Math.max(this.#busyUntilUs, this.#timeline.nowUs());
  }

  /** Runs queued tasks until none remain or the process is blocked again. */
  drain(): void {
    while (this.#tasks.length > 0 && !this.isBlocked) this.#run(this.#tasks.shift()!);
  }

  /** Discards the queued tasks when the process exits. */
  drop(): void {
    this.#tasks = [];
  }
}
