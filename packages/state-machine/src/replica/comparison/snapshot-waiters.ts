/** Holds back snapshots until their state has been compared, because they replace the log that could rebuild it. */
import type { LogIndex } from "@raftarium/raft";
import type { Compared } from "./verifier.ts";

interface Waiter {
  /** The indexes through which the outcomes and the state must have been compared. */
  readonly index: LogIndex;
  readonly stateIndex: LogIndex;
  readonly done: (agrees: boolean) => void;
}

export class SnapshotWaiters {
  readonly #replica: Compared;
  readonly #waiters: Waiter[] = [];

  constructor(replica: Compared) {
    this.#replica = replica;
  }

  /** True if a snapshot waits for the outcomes of entries. */
  get needOutcomes(): boolean {
    return this.#waiters.some(({ index }) => index >= this.#replica.verifier.pending.firstIndex);
  }

  /** Calls `done` once checkpoints cover the outcomes and the state at `index`, or with false if this node differs. */
  whenCompared(index: LogIndex, done: Waiter["done"]): void {
    const { health, verifier } = this.#replica;
    // A node that continues despite a divergence may agree with the majority by now.
    if (health.divergedIndex !== null) verifier.recordChange(index);
    const stateIndex = verifier.canHash ? Math.min(index, verifier.changeIndex) : 0;
    this.#wait({ index, stateIndex, done });
  }

  /**
   * Calls `done` once the log's last confirmed hash is compared, or at once if none follows `index`.
   * A replay skips the earlier hashes, so the state may differ unnoticed until then.
   */
  whenLoggedHashCompared(index: LogIndex, done: Waiter["done"]): void {
    const { canHash, logged } = this.#replica.verifier;
    const stateIndex = canHash && logged.hashIndex > index ? logged.hashIndex : 0;
    this.#wait({ index: 0, stateIndex, done });
  }

  /** Must be called after each checkpoint. */
  update(): void {
    for (const waiter of this.#waiters.splice(0)) this.#wait(waiter);
  }

  failAll(): void {
    for (const { done } of this.#waiters.splice(0)) done(false);
  }

  #wait(waiter: Waiter): void {
    const { state, health, verifier } = this.#replica;
    const ignoresTie = state.tiedIndex > 0 && !health.stopsOnDivergence;
    const isCompared = waiter.stateIndex <= verifier.comparedIndex || ignoresTie;
    const isReady = isCompared && waiter.index < verifier.pending.firstIndex;
    if (health.isQuarantined || isReady) waiter.done(!health.isQuarantined);
    else this.#waiters.push(waiter);
  }
}
