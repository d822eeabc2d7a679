/** Bounds the size of a Map or Set. */

interface KeyedCollection<Key> {
  readonly size: number;
  keys(): Iterable<Key>;
  delete(key: Key): unknown;
}

/** Deletes the oldest keys of a Map or Set, in insertion order, until at most `max` remain. */
export function dropOldest<Key>(collection: KeyedCollection<Key>, max: number): void {
  for (const oldest of collection.keys()) {
    if (collection.size <= max) return;
    collection.delete(oldest);
  }
}
