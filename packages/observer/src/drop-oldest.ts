/** Bounds the size of a Map or Set. */

interface Kept<Key> {
  readonly size: number;
  keys(): Iterable<Key>;
  delete(key: Key): unknown;
}

/** Deletes the oldest keys of a Map or Set, in insertion order, until at most `max` remain. */
export function dropOldest<Key>(kept: Kept<Key>, max: number): void {
  for (const oldest of kept.keys()) {
    if (kept.size <= max) return;
    kept.delete(oldest);
  }
}
