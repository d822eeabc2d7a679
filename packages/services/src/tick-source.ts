/**
 * Converts wall-clock time into ticks of cluster time, at any speed. While no timer is due, the
 * source sleeps and then reports the elapsed ticks together, so an idle node uses little CPU.
 */
import { knob } from "@raftarium/knobs";
import type { NodeApi } from "@raftarium/node";
import type { Cancel } from "@raftarium/client-core";
import type { EventLoop } from "./base/event-loop.ts";

/**
 * The maximum number of missed ticks that are reported when the timer fires late. Any further delay
 * is discarded.
 */
const CATCH_UP_TICKS_MAX = 2;
/** The longest sleep, even if no timer is due. */
const SLEEP_MS_MAX = knob("tickSource.sleepMsMax", 250, [5000, 1000]);
/**
 * The tolerance for floating-point error: a tick with only this fraction left counts as elapsed.
 */
const ROUNDING = 1e-6;

export interface TickSourceOptions {
  readonly loop: EventLoop;
  /** The length of a tick in cluster time. */
  readonly tickMs: number;
  /**
   * Called with the elapsed ticks when the tick source wakes up, at which point a timer may be due.
   */
  readonly onTick: (count: number) => void;
  /** Called by `catchUp` with the elapsed ticks. No timer is due during these ticks. */
  readonly onElapsed: (count: number) => void;
  /** Called by `catchUp` with the ticks that have passed, but that it leaves to the next `onTick`. */
  readonly onOverdue?: (count: number) => void;
  /**
   * Called when ticks are discarded because the process was paused or blocked. It precedes the next
   * `onTick`, and each `catchUp` until then repeats it.
   */
  readonly onTimeLost?: (count: number) => void;
  /** Returns the number of ticks until the next known timer. The source may sleep until then. */
  readonly ticksUntilDue: () => number;
  /**
   * Reports a change in the wall-clock length of a tick, in microseconds. 0 means that time is
   * frozen.
   */
  readonly onTickUs: (tickUs: number) => void;
}

/** The node's clock. It is frozen until the first call of `set`. */
export class TickSource {
  readonly #options: TickSourceOptions;
  /** Cancels the wake-up timer. It is set while the tick source sleeps. */
  #cancelTimer: Cancel | null = null;
  /**
   * Set after the timer has fired and until the tick is reported, while pending I/O is processed.
   */
  #pendingWake: (() => void) | null = null;
  #intervalMs = 0;
  /** The length of a tick in cluster time. A fast clock shortens it. */
  #clusterTickUs: number;
  /** The monotonic time at which the first tick that has not been counted yet ends. */
  #dueAt = 0;
  /** The monotonic time at which the source will wake. */
  #wakeAt = 0;
  #isRunning = false;
  #count = 0;
  readonly #listeners = new Set<() => void>();
  /** The fraction of the current tick that remains. Valid while time is frozen. */
  #tickFractionLeft = 1;

  constructor(options: TickSourceOptions) {
    this.#options = options;
    this.#clusterTickUs = options.tickMs * 1000;
  }

  /** The elapsed cluster time, rounded down to whole ticks. */
  get passedMs(): number {
    return this.#count * this.#options.tickMs;
  }

  /** The wall-clock length of a tick, rounded because observations carry whole microseconds. */
  get tickUs(): number {
    return Math.round(this.#intervalMs * 1000);
  }

  /**
   * Sets the cluster's speed, where 1 is real time, and the rate of this clock relative to cluster
   * time. The elapsed fraction of the current tick is preserved.
   */
  set(speed: number, frozen: boolean, rate = 1): void {
    this.#clusterTickUs = (this.#options.tickMs * 1000) / rate;
    const intervalMs = frozen ? 0 : this.#options.tickMs / (speed * rate);
    if (intervalMs === this.#intervalMs) return;
    this.catchUp();
    const now = this.#options.loop.nowMs();
    // The new speed starts without the time by which the current tick is overdue.
    if (this.#isRunning && now > this.#dueAt) this.#options.onTimeLost?.(this.#ticksUntil(now));
    if (this.#intervalMs > 0)
      this.#tickFractionLeft = Math.max(0, (this.#dueAt - now) / this.#intervalMs);
    this.#intervalMs = intervalMs;
    this.stop();
    this.#options.onTickUs(this.tickUs);
    if (intervalMs === 0) return;
    this.#dueAt = now + this.#tickFractionLeft * intervalMs;
    this.#isRunning = true;
    this.#sleep();
  }

  /** Calls `listener` after each `onTick`. Returns a function that unsubscribes. */
  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reports the ticks that have elapsed during the current sleep. */
  catchUp(): void {
    if (!this.#isRunning) return;
    // Do not report the tick at which a timer is due, because the event being handled may reset
    // that timer. `#wake` reports that tick.
    const beforeDue = this.#wakeAt - this.#intervalMs / 2;
    const now = this.#options.loop.nowMs();
    const count = this.#countUntil(Math.min(now, beforeDue));
    if (count > 0) this.#options.onElapsed(count);
    const passed = this.#ticksUntil(now);
    const overdue = Math.min(passed, 1 + CATCH_UP_TICKS_MAX);
    if (overdue > 0) this.#options.onOverdue?.(overdue);
    if (passed > overdue) this.#options.onTimeLost?.(passed - overdue);
  }

  /**
   * Shortens the current sleep if necessary. Call this after an event that may have set an earlier
   * timer.
   */
  reconsider(): void {
    if (this.#cancelTimer === null || this.#wakeFor(this.#options.ticksUntilDue()) >= this.#wakeAt)
      return;
    this.#cancelTimer();
    this.#sleep();
  }

  /**
   * Returns the cluster time until `ticks` more ticks have elapsed, in microseconds. Valid while
   * time is frozen.
   */
  usUntil(ticks: number): number {
    return Math.ceil((ticks - 1 + this.#tickFractionLeft - ROUNDING) * this.#clusterTickUs);
  }

  /** Advances frozen time by `us` microseconds of cluster time. */
  pass(us: number): void {
    if (this.#intervalMs > 0) return;
    this.#tickFractionLeft -= us / this.#clusterTickUs;
    for (; this.#tickFractionLeft <= ROUNDING; this.#tickFractionLeft += 1) {
      this.#count += 1;
      this.#report(1);
    }
  }

  stop(): void {
    this.#isRunning = false;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#pendingWake = null;
  }

  /** Returns the number of ticks that have ended since the last count. */
  #ticksUntil(now: number): number {
    return Math.max(0, 1 + Math.floor((now - this.#dueAt) / this.#intervalMs));
  }

  /** Counts and returns the ticks that have ended since the last count. */
  #countUntil(now: number): number {
    const count = this.#ticksUntil(now);
    this.#dueAt += count * this.#intervalMs;
    this.#count += count;
    return count;
  }

  /**
   * Returns the time at which `ticks` more ticks will have elapsed, capped by the longest sleep.
   */
  #wakeFor(ticks: number): number {
    const ticksMax = Math.floor(SLEEP_MS_MAX.value / this.#intervalMs);
    return this.#dueAt + (Math.max(1, Math.min(ticks, ticksMax)) - 1) * this.#intervalMs;
  }

  #sleep(): void {
    this.#wakeAt = this.#wakeFor(this.#options.ticksUntilDue());
    // Round up: Node.js truncates fractions of a millisecond, and would fire the timer too early.
    const leftMs = Math.ceil(Math.max(0, this.#wakeAt - this.#options.loop.nowMs()));
    this.#cancelTimer = this.#options.loop.after(leftMs, () => {
      this.#cancelTimer = null;
      // Read the sockets before ticking. After a stall, heartbeats may be waiting there, and the
      // node must not mistake its own pause for silence from its peers.
      const wake = (): void => {
        if (this.#pendingWake === wake) this.#wake();
      };
      this.#pendingWake = wake;
      this.#options.loop.soon(wake);
    });
  }

  #wake(): void {
    this.#pendingWake = null;
    const now = this.#options.loop.nowMs();
    const interval = this.#intervalMs;
    // Add half a tick, because sums of fractional intervals may fall just short of a whole tick.
    const catchUpLimitAt = this.#wakeAt + (CATCH_UP_TICKS_MAX + 0.5) * interval;
    const count = this.#countUntil(Math.min(now, catchUpLimitAt));
    const lost = now > catchUpLimitAt ? this.#ticksUntil(now) : 0;
    this.#dueAt += lost * interval;
    if (lost > 0) this.#options.onTimeLost?.(lost);
    if (count > 0) this.#report(count);
    // A callback may have stopped or rescheduled the source.
    if (this.#isRunning && this.#cancelTimer === null && this.#pendingWake === null) this.#sleep();
  }

  #report(count: number): void {
    this.#options.onTick(count);
    for (const listener of this.#listeners) listener();
  }
}

/** Returns a tick source that drives a node. `guard` wraps each tick, to catch its errors. */
export function createNodeClock(
  loop: EventLoop,
  { tickMs, heartbeatMs }: { readonly tickMs: number; readonly heartbeatMs: number },
  node: NodeApi<unknown>,
  guard: (onTick: (count: number) => void) => (count: number) => void,
  afterTick: (passedMs: number) => void,
): TickSource {
  const ticks: TickSource = new TickSource({
    loop,
    tickMs,
    onTick: guard((count) => {
      node.tick(count);
      afterTick(ticks.passedMs);
    }),
    onElapsed: (count) => node.elapse(count),
    onOverdue: (count) => node.reportOverdueTicks(count),
    onTimeLost: guard(() => node.reportLostTime()),
    ticksUntilDue() {
      const { timerTicks, writes } = node.waitsFor();
      // While a write is pending, wake up once per heartbeat interval, so that a slow disk is
      // reported.
      return Math.min(timerTicks ?? Infinity, writes ? Math.floor(heartbeatMs / tickMs) : Infinity);
    },
    onTickUs: (tickUs) => node.setTickUs(tickUs),
  });
  return ticks;
}
