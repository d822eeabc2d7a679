/**
 * Tracks the byte-level commands that this node has acknowledged as the leader, until a comparison
 * confirms them. If its state turns out to differ, the log disputes their results.
 */
import type { LogIndex } from "@raftarium/raft";
import type { IndexRange } from "../base/entries.ts";
import { DISPUTES_MAX, type ReplicaState } from "../base/snapshot-header.ts";
import { isCovered, overlaps, spanOf } from "./index-ranges.ts";

export interface DisputeListener {
  onDisputed?(range: IndexRange): void;
}

export class Disputes {
  /** The unverified commands of the current state. `acknowledged` omits them while `isUnverifiable`. */
  acknowledgedSinceRestore: IndexRange | null = null;
  /** Commands that this node acknowledged with a diverged state that has been replaced since. */
  #replaced: IndexRange | null = null;
  readonly #state: Pick<ReplicaState, "disputes">;
  readonly #listeners: Iterable<DisputeListener>;

  constructor(state: Pick<ReplicaState, "disputes">, listeners: Iterable<DisputeListener>) {
    this.#state = state;
    this.#listeners = listeners;
  }

  /** The unverified commands that this node reports to the leader. */
  get acknowledged(): IndexRange | null {
    return this.isUnverifiable ? this.#replaced : this.acknowledgedSinceRestore;
  }

  /** True until the log disputes the commands whose state was replaced. */
  get isUnverifiable(): boolean {
    return this.#replaced !== null && !isCovered(this.#replaced, this.#state.disputes);
  }

  /** Returns true if `range` overlaps this node's unverified commands, even those of a replaced state. */
  hasAcknowledged(range: IndexRange): boolean {
    return [this.#replaced, this.acknowledgedSinceRestore].some(
      (own) => own !== null && overlaps(own, range),
    );
  }

  /** @param firstIndex the first unverified entry on which the result of the entry at `index` depends */
  acknowledge(index: LogIndex, firstIndex = index): void {
    const earlierIndex = this.acknowledgedSinceRestore?.firstIndex ?? index;
    this.acknowledgedSinceRestore = {
      firstIndex: Math.min(earlierIndex, firstIndex),
      lastIndex: index,
    };
  }

  confirmThrough(index: LogIndex): void {
    const { firstIndex = 0, lastIndex = 0 } = this.acknowledgedSinceRestore ?? {};
    this.acknowledgedSinceRestore =
      lastIndex > index ? { firstIndex: Math.max(firstIndex, index + 1), lastIndex } : null;
  }

  /**
   * Records that no hash can confirm the unverified commands any more, because the state was replaced.
   * They are disputed only if that state had diverged, because any deposed leader may need a snapshot.
   */
  abandon(hadDiverged: boolean): void {
    const range = this.acknowledgedSinceRestore;
    if (range !== null && hadDiverged) this.#replaced = spanOf([this.acknowledged!, range]);
    this.acknowledgedSinceRestore = null;
  }

  /** Adds a range that the log disputes. */
  record(range: IndexRange): void {
    const { disputes } = this.#state;
    const joined = spanOf([range, ...disputes.filter((other) => overlaps(other, range))]);
    const all = [...disputes.filter((other) => !overlaps(other, range)), joined];
    all.sort((left, right) => left.firstIndex - right.firstIndex);
    if (all.length > DISPUTES_MAX) all.splice(0, 2, spanOf(all.slice(0, 2)));
    this.#state.disputes = all;
    for (const listener of this.#listeners) listener.onDisputed?.(joined);
  }
}
