/**
 * A reference-counted hold on a store. Versions that were readable at its creation are not pruned
 * until the last release.
 */
import { assert } from "@raftarium/raft/assert";
import type { Store } from "../mvcc/store.ts";

export class SharedCompactionHold {
  readonly from: number;
  /** Null after the last release, so that a waiting watch does not retain a replaced store. */
  #held: { readonly store: Store; readonly release: () => void } | null;
  #referenceCount = 1;

  constructor(store: Store) {
    this.from = store.compactedRevision;
    this.#held = { store, release: store.hold() };
  }

  /**
   * Returns true if this hold is on `store`. Restoring a snapshot replaces the store, so older
   * holds then return false.
   */
  isOf(store: Store): boolean {
    return store === this.#held?.store;
  }

  share(): this {
    this.#referenceCount += 1;
    return this;
  }

  release(): void {
    assert(this.#referenceCount > 0, "a hold must not be released more often than it was shared");
    this.#referenceCount -= 1;
    if (this.#referenceCount > 0) return;
    this.#held?.release();
    this.#held = null;
  }
}
