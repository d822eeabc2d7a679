/**
 * A sparse index of the `VersionLog`. It has the positions of a few evenly spaced records of each
 * long history, so a search by revision walks only from one of these records to the next.
 */
import { partitionPoint } from "./binary-search.ts";
import type { KeyEntry } from "./version.ts";

/** The indexed records of one key, oldest first. Invariant: the last one is not pruned. */
interface IndexedRecords {
  positions: number[];
  /** The number of leading positions whose records were pruned. */
  prunedCount: number;
}

export class SparseIndex {
  /** Most keys have no indexed record, so a field in `KeyEntry` would waste memory. */
  readonly #byKey = new Map<KeyEntry, IndexedRecords>();
  readonly #revisionOf: (position: number) => number;

  constructor(revisionOf: (position: number) => number) {
    this.#revisionOf = revisionOf;
  }

  /** Adds a record, which must be the key's newest. */
  push(entry: KeyEntry, position: number): void {
    const records = this.#byKey.get(entry);
    if (records === undefined) this.#byKey.set(entry, { positions: [position], prunedCount: 0 });
    else records.positions.push(position);
  }

  /** Removes a key's oldest indexed record, which must exist. */
  shift(entry: KeyEntry): void {
    const records = this.#byKey.get(entry)!;
    records.prunedCount += 1;
    const { positions, prunedCount } = records;
    if (prunedCount === positions.length) this.#byKey.delete(entry);
    else if (prunedCount * 2 >= positions.length) {
      // Positions are dropped in batches, because `Array.shift` moves all of a long array.
      records.positions = positions.slice(prunedCount);
      records.prunedCount = 0;
    }
  }

  /** Returns the position of a key's first indexed record above `revision`, if there is one. */
  firstAfter(entry: KeyEntry, revision: number): number | undefined {
    const records = this.#byKey.get(entry);
    if (records === undefined) return undefined;
    const { positions, prunedCount } = records;
    const isVisible = (position: number): boolean => this.#revisionOf(position) <= revision;
    // Fast path: synced watches read only recent revisions.
    if (isVisible(positions.at(-1)!)) return undefined;
    return positions[partitionPoint(positions, isVisible, prunedCount)];
  }
}
