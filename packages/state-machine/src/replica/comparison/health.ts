/** Says whether a replica has the majority's state, and therefore what it may serve. */
import type { LogIndex } from "@raftarium/raft";
import type { ReplicaState } from "../base/snapshot-header.ts";

export interface HealthListener {
  onDiverged?(index: LogIndex): void;
  /** The node had diverged, and has the cluster's state again. */
  onRepaired?(): void;
}

interface Divergence {
  /** The first index at which this node may differ. */
  readonly firstIndex: LogIndex;
  /** The last entry that showed the difference. Only the hash of a later state can end it. */
  readonly detectedIndex: LogIndex;
}

export class Health {
  /** If false, a node that has diverged continues as if it had not. */
  stopsOnDivergence = true;
  stopsOnTie = false;
  /** The last index at which this process had the state that a majority confirmed, or 0. */
  verifiedIndex: LogIndex = 0;
  /** True if this node must copy another member's state, without waiting for an operator. */
  needsRepair = false;
  /** True if the node counts as diverged because its state on disk is ahead of its log. */
  isAheadOfLog = false;
  #divergence: Divergence | null = null;
  readonly #state: Pick<ReplicaState, "tiedIndex">;
  readonly #listeners: Iterable<HealthListener>;

  constructor(state: Pick<ReplicaState, "tiedIndex">, listeners: Iterable<HealthListener>) {
    this.#state = state;
    this.#listeners = listeners;
  }

  /** The first index at which this node may differ from the majority, or null unless it differs. */
  get divergedIndex(): LogIndex | null {
    return this.#divergence?.firstIndex ?? null;
  }

  /** True if this node must serve neither queries nor proposals. */
  get isQuarantined(): boolean {
    return this.#divergence !== null && this.stopsOnDivergence;
  }

  /** True if this node must serve neither proposals nor linearizable queries until a tie ends. */
  get isStoppedByTie(): boolean {
    return this.#state.tiedIndex > 0 && this.stopsOnTie;
  }

  /** True if this node refuses requests, because it knows that no majority shares its state. */
  get lacksMajority(): boolean {
    return this.isQuarantined || this.isStoppedByTie;
  }

  /** Returns true if the state at `index` includes everything that has shown a difference. */
  coversDetection(index: LogIndex): boolean {
    return (this.#divergence?.detectedIndex ?? 0) <= index;
  }

  markDiverged(firstIndex: LogIndex, detectedIndex: LogIndex): void {
    const known = this.divergedIndex;
    this.#divergence = { firstIndex: known ?? firstIndex, detectedIndex };
    if (known !== null) return;
    for (const listener of this.#listeners) listener.onDiverged?.(firstIndex);
  }

  markRepaired(): void {
    if (this.#divergence === null) return;
    [this.#divergence, this.needsRepair, this.isAheadOfLog] = [null, false, false];
    for (const listener of this.#listeners) listener.onRepaired?.();
  }
}
