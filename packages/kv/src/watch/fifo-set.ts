/** A FIFO queue without duplicates, from which any item can be removed in constant time. */

export class FifoSet<Item> {
  readonly #items = new Set<Item>();
  /** Kept between calls of `shift`, because a new iterator skips over every deleted entry again. */
  #iterator: Iterator<Item, undefined> | null = null;

  get size(): number {
    return this.#items.size;
  }

  /** Appends an item, unless it is already queued. */
  add(item: Item): void {
    this.#items.add(item);
  }

  delete(item: Item): void {
    // Drop the iterator, which would otherwise retain every internal hash table that the Set has
    // replaced.
    if (this.#items.delete(item)) this.#iterator = null;
  }

  [Symbol.iterator](): Iterator<Item> {
    return this.#items.values();
  }

  shift(): Item | undefined {
    if (this.#items.size === 0) return undefined;
    this.#iterator ??= this.#items.values();
    const item = this.#iterator.next().value as Item;
    this.#items.delete(item);
    if (this.#items.size === 0) this.#iterator = null;
    return item;
  }
}
