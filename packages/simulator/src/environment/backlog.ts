/**
 * What reaches a process while it is paused, or computes: it hears and says nothing, then finds all of it
 * at once, in order. Each start of a process has its own.
 */
import type { Timeline } from "../base/timeline.ts";

/** As apps/node's tick source. */
const TICKS_MADE_UP_MAX = 3;

export class Backlog {
  readonly #timeline: Timeline;
  /** Runs a task in the process. */
  readonly #run: (task: () => void) => void;
  #tasks: (() => void)[] = [];
  #busyUntilUs = 0;
  /** Ticks wait: at most as many as a real process makes up for. */
  #ticks = 0;
  isPaused = false;

  constructor(timeline: Timeline, run: (task: () => void) => void) {
    this.#timeline = timeline;
    this.#run = run;
  }

  /** The process takes nothing now. */
  get isClosed(): boolean {
    return this.isPaused || this.#busyUntilUs > this.#timeline.nowUs();
  }

  push(task: () => void): void {
    this.#tasks.push(task);
  }

  pushTick(tick: () => void): void {
    if (this.#ticks === TICKS_MADE_UP_MAX) return;
    this.#ticks += 1;
    this.push(() => {
      this.#ticks -= 1;
      tick();
    });
  }

  /** The process computes for so long. Gives for how long nothing else has its turn by now. */
  occupy(us: number): number {
    const nowUs = this.#timeline.nowUs();
    this.#busyUntilUs = this.clockUs + us;
    const stretchUs = this.#busyUntilUs - nowUs;
    this.#timeline.after(stretchUs, () => this.workOff());
    return stretchUs;
  }

  /** What the clock says once it has done what it is at. */
  get clockUs(): number {
    return Math.max(this.#busyUntilUs, this.#timeline.nowUs());
  }

  /** Until it is busy again, or paused. */
  workOff(): void {
    while (this.#tasks.length > 0 && !this.isClosed) this.#run(this.#tasks.shift()!);
  }

  /** The process has ended. */
  drop(): void {
    this.#tasks = [];
  }
}
