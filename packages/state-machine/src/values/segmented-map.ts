/**
 * An insert-only map that never stalls for long. V8 rehashes a growing Map at once, which outlasts an
 * election timeout at two million keys. Objects expose no hash by which to choose a shard, so the
 * segments are filled in turn, and a lookup tries each of them.
 */
import { knob } from "@raftarium/knobs";

/** A power of two, because that is where a Map would be rehashed again. */
const SEGMENT_KEYS_MAX = knob("segmentedMap.segmentKeysMax", 2 ** 19, [16, 256]);

export class SegmentedMap<Key, Value> {
  #current = new Map<Key, Value>();
  readonly #segments = [this.#current];

  get(key: Key): Value | undefined {
    for (const segment of this.#segments) {
      const value = segment.get(key);
      if (value !== undefined) return value;
    }
    return undefined;
  }

  /** Adds a key, which must not be in the map yet. */
  add(key: Key, value: Value): void {
    if (this.#current.size >= SEGMENT_KEYS_MAX.value) {
      this.#current = new Map<Key, Value>();
      this.#segments.push(this.#current);
    }
    this.#current.set(key, value);
  }
}
