/** A bounded map from log index to item. */

/** Minimum number of recent indexes that are retained. */
export const RECENT_MAX = 200_000;
const FORGET_PIECE = 8192;

/** Stores items by log index, and evicts those far behind the newest one to bound memory. */
export class Recent<Item> {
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
    // After a large jump in the index, start afresh instead of allocating slots for the gap.
    const isFar = index - this.#firstIndex > this.size + RECENT_MAX;
    if (isFar) this.#forget(this.size, index - FORGET_PIECE);
    while (this.size < index - this.#firstIndex) this.#items.push(undefined);
    this.#items[index - this.#firstIndex] = item;
    const excess = this.size - RECENT_MAX;
    if (excess >= FORGET_PIECE) this.#forget(excess, this.#firstIndex + excess);
  }

  #forget(count: number, firstIndex: number): void {
    this.#items.splice(0, count);
    this.#firstIndex = firstIndex;
  }
}
