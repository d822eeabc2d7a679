/**
 * Turns wall time into ticks of cluster time, at any speed. While nothing is due it sleeps, and then says how
 * many have passed: a node that idles costs little.
 */

/** Ticks made up for when a timer comes late; the rest of the time is forgotten. */
const CATCH_UP_TICKS_MAX = 2;
/** Nobody sleeps longer than this, though nothing be due. */
const SLEEP_MS_MAX = 250;
/** A tick that is so nearly over has passed. */
const ROUNDING = 1e-6;

export interface TickSourceOptions {
  /** Cluster time of one tick, milliseconds. */
  readonly tickMs: number;
  /** So many ticks have passed, and something may be due. */
  readonly onTick: (count: number) => void;
  /** So many ticks have passed, and are reported because somebody asked (`catchUp`). */
  readonly onElapsed: (count: number) => void;
  /** After how many ticks something is due, as far as is known: until then it may sleep. */
  readonly ticksUntilDue: () => number;
  /** The wall time of one tick changed, microseconds; 0: frozen. */
  readonly onTickUs: (tickUs: number) => void;
}

/** Frozen until the first `set`. */
export class TickSource {
  readonly #options: TickSourceOptions;
  /** It sleeps. */
  #timer: NodeJS.Timeout | null = null;
  /** It has woken, and listens first. */
  #listening: NodeJS.Immediate | null = null;
  #intervalMs = 0;
  /** performance.now() at which the next tick ends that was not counted. */
  #dueAt = 0;
  /** The same of the tick at which it wakes. */
  #wakeAt = 0;
  #isRunning = false;
  #count = 0;
  readonly #followers = new Set<() => void>();
  /** While frozen: the part of a tick that is left until the next. */
  #left = 1;

  constructor(options: TickSourceOptions) {
    this.#options = options;
  }

  /** Cluster time that has passed, by whole ticks, milliseconds. */
  get passedMs(): number {
    return this.#count * this.#options.tickMs;
  }

  /** Whole, like all microseconds in observations. */
  get tickUs(): number {
    return Math.round(this.#intervalMs * 1000);
  }

  /** `speed` 1: real time. The part of a tick that has passed is kept, in cluster time. */
  set(speed: number, frozen: boolean): void {
    const intervalMs = frozen ? 0 : this.#options.tickMs / speed;
    if (intervalMs === this.#intervalMs) return;
    this.catchUp();
    const now = performance.now();
    if (this.#intervalMs > 0) this.#left = Math.max(0, (this.#dueAt - now) / this.#intervalMs);
    this.#intervalMs = intervalMs;
    this.stop();
    this.#options.onTickUs(this.tickUs);
    if (intervalMs === 0) return;
    this.#dueAt = now + this.#left * intervalMs;
    this.#isRunning = true;
    this.#sleep();
  }

  /** Calls `listener` after each tick at which it was awake. Returns what ends that. */
  follow(listener: () => void): () => void {
    this.#followers.add(listener);
    return () => this.#followers.delete(listener);
  }

  /** Reports ticks that have passed while it sleeps. */
  catchUp(): void {
    if (!this.#isRunning) return;
    // The tick at which something is due is left to `#wake`: what comes now may change that.
    const beforeDue = this.#wakeAt - this.#intervalMs / 2;
    const count = this.#countUntil(Math.min(performance.now(), beforeDue));
    if (count > 0) this.#options.onElapsed(count);
  }

  /** To be called when something has happened: what is due may be due sooner. */
  reconsider(): void {
    if (this.#timer === null || this.#wakeFor(this.#options.ticksUntilDue()) >= this.#wakeAt)
      return;
    clearTimeout(this.#timer);
    this.#sleep();
  }

  /** Cluster time until so many ticks have passed, microseconds. While frozen. */
  usUntil(ticks: number): number {
    return Math.round((ticks - 1 + this.#left) * this.#options.tickMs * 1000);
  }

  /** While frozen: so much cluster time passes at once. */
  pass(us: number): void {
    if (this.#intervalMs > 0) return;
    this.#left -= us / 1000 / this.#options.tickMs;
    for (; this.#left <= ROUNDING; this.#left += 1) {
      this.#count += 1;
      this.#report(1);
    }
  }

  stop(): void {
    this.#isRunning = false;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    if (this.#listening !== null) clearImmediate(this.#listening);
    this.#listening = null;
  }

  /** Counts the ticks that have ended since it counted last. */
  #countUntil(now: number): number {
    const count = Math.max(0, 1 + Math.floor((now - this.#dueAt) / this.#intervalMs));
    this.#dueAt += count * this.#intervalMs;
    this.#count += count;
    return count;
  }

  /** When the tick ends after which so many have passed. */
  #wakeFor(ticks: number): number {
    const most = Math.floor(SLEEP_MS_MAX / this.#intervalMs);
    return this.#dueAt + (Math.max(1, Math.min(ticks, most)) - 1) * this.#intervalMs;
  }

  #sleep(): void {
    this.#wakeAt = this.#wakeFor(this.#options.ticksUntilDue());
    // Node.js drops parts of a millisecond, and would wake it too early.
    const leftMs = Math.ceil(Math.max(0, this.#wakeAt - performance.now()));
    this.#timer = setTimeout(() => {
      this.#timer = null;
      // What peers said meanwhile waits in the sockets, and is heard first: a node that did not listen,
      // because the process stood still, must not find that nobody spoke.
      this.#listening = setImmediate(() => this.#wake());
    }, leftMs);
  }

  #wake(): void {
    this.#listening = null;
    const now = performance.now();
    const interval = this.#intervalMs;
    // Half a tick more, for sums of such fractions may be a little less than whole ticks.
    const mostAt = this.#wakeAt + (CATCH_UP_TICKS_MAX + 0.5) * interval;
    const count = this.#countUntil(Math.min(now, mostAt));
    this.#dueAt += interval * Math.max(0, 1 + Math.floor((now - this.#dueAt) / interval));
    if (count > 0) this.#report(count);
    // It may have been stopped meanwhile, or set anew.
    if (this.#isRunning && this.#timer === null && this.#listening === null) this.#sleep();
  }

  #report(count: number): void {
    this.#options.onTick(count);
    for (const listener of this.#followers) listener();
  }
}
