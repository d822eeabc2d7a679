/**
 * Lets a leader that is short of CPU time hold a batch back until the previous one is applied. Each
 * batch costs a durable write on every node and two messages per follower, so fewer batches leave
 * more CPU time for requests. At any other leader, waiting would only add latency.
 */
import { knob } from "@raftarium/bytes";
import type { LogIndex } from "@raftarium/raft";
import type { Scheduler } from "./ports.ts";

/** The longest wait. Peers are near if an entry was recently applied in less time than this. */
const DELAY_US = knob("linger.delayUs", 10_000, [200_000, 50_000]);
/** With fewer proposals in flight, the next batch would not grow enough to repay the wait. */
const IN_FLIGHT_MIN = knob("linger.inFlightMin", 8, [1, 2]);
/** A batch of this size gains nothing from further proposals. */
const FULL_BATCH_BYTES = knob("linger.fullBatchBytes", 64 * 1024, [200, 2000]);
/** Peers count as near for this long after a fast commit. */
const NEAR_US = knob("linger.nearUs", 1_000_000, [30_000_000]);

export class Linger {
  readonly #scheduler: Scheduler;
  readonly #onTimeout: () => void;
  /** Cancels the timeout. It is null unless a batch is waiting. */
  #cancel: (() => void) | null = null;
  /** The one entry whose commit is being timed, or null if there is none. */
  #timed: { readonly index: LogIndex; readonly acceptedAtUs: number } | null = null;
  #nearUntilUs = -Infinity;

  constructor(scheduler: Scheduler, onTimeout: () => void) {
    this.#scheduler = scheduler;
    this.#onTimeout = onTimeout;
  }

  /** Returns true if the batch waits. The caller calls `stop` when it proposes the batch. */
  holds(inFlightCount: number, batchBytes: number): boolean {
    if (inFlightCount < IN_FLIGHT_MIN.value || batchBytes >= FULL_BATCH_BYTES.value) return false;
    if (this.#cancel === null && this.#scheduler.nowUs() < this.#nearUntilUs) {
      this.#cancel = this.#scheduler.linger?.(DELAY_US.value, this.#onTimeout) ?? null;
    }
    return this.isWaiting;
  }

  get isWaiting(): boolean {
    return this.#cancel !== null;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  accepted(index: LogIndex): void {
    if (this.#scheduler.linger === undefined) return;
    this.#timed ??= { index, acceptedAtUs: this.#scheduler.nowUs() };
  }

  applied(index: LogIndex): void {
    if (this.#timed === null || index < this.#timed.index) return;
    const nowUs = this.#scheduler.nowUs();
    if (nowUs - this.#timed.acceptedAtUs < DELAY_US.value)
      this.#nearUntilUs = nowUs + NEAR_US.value;
    this.#timed = null;
  }
}
