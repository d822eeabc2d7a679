/**
 * A map without deletes that never stalls for long. V8 rehashes a growing Map at once, which outlasts an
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

  /** Returns the capacity of the table that V8 would allocate within `count` further keys, or 0. */
  predictGrowth(count: number): number {
    const { size } = this.#current;
    const capacity = 2 ** Math.ceil(Math.log2(size));
    return capacity < SEGMENT_KEYS_MAX.value && size + count > capacity ? 2 * capacity : 0;
  }

  set(key: Key, value: Value): void {
    const segment = this.#segments.find((each) => each.has(key));
    if (segment === undefined) this.add(key, value);
    else segment.set(key, value);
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
