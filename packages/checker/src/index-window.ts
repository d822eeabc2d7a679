/** A bounded map from log index to item. */

/** Minimum number of recent indexes that are retained. */
export const RETAINED_INDEXES_MIN = 200_000;
const EVICTION_BATCH = 8192;

/** Stores items by log index, and evicts those far behind the newest one to bound memory. */
export class IndexWindow<Item> {
  #firstIndex = 1;
  readonly #items: (Item | undefined)[] = [];

  /** The number of indexes currently retained. */
  get size(): number {
    return this.#items.length;
  }

  get(index: number): Item | undefined {
    return this.#items[index - this.#firstIndex];
  }

  set(index: number, item: Item): void {
    if (index < this.#firstIndex) return;
    // After a large jump in the index, evict all items instead of allocating array elements for the
    // gap.
    const isFar = index - this.#firstIndex > this.size + RETAINED_INDEXES_MIN;
    if (isFar) this.#evict(this.size, index - EVICTION_BATCH);
    while (this.size < index - this.#firstIndex) this.#items.push(undefined);
    this.#items[index - this.#firstIndex] = item;
    const excess = this.size - RETAINED_INDEXES_MIN;
    if (excess >= EVICTION_BATCH) this.#evict(excess, this.#firstIndex + excess);
  }

  #evict(count: number, firstIndex: number): void {
    this.#items.splice(0, count);
    this.#firstIndex = firstIndex;
  }
}
