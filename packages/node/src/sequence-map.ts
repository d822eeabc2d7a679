/** An array-backed map for mostly ascending integer keys. */
import { knob } from "@raftarium/knobs";
import { assert } from "@raftarium/raft/assert";

/**
 * The array is compacted once the empty elements at its start number at least this many and make up
 * half of the array.
 */
const EMPTY_MAX = knob("sequenceMap.emptyMax", 64, [1, 4]);

/**
 * A map for integer keys that are added and removed in roughly ascending order, such as the ids of
 * pending requests.
 *
 * A `Map` is avoided on purpose. Under frequent inserts and deletes, V8 keeps rebuilding a Map's
 * table, and each old table retains its contents and a link to its successor. Once one is promoted
 * to the old generation, all later tables stay reachable until the next full collection. Under
 * load, that retained every request with its call, stream and buffers.
 */
export class SequenceMap<Value> {
  /** Element `i` holds the value of key `#base + i`, or undefined if that key is absent. */
  #values: (Value | undefined)[] = [];
  #base = 0;
  /**
   * The index of the first occupied array element. Invariant: all earlier elements are empty, and
   * this one is occupied unless the map is empty.
   */
  #start = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: number): Value | undefined {
    return this.#values[key - this.#base];
  }

  set(key: number, value: Value): void {
    if (this.#size === 0) {
      this.#values = [];
      this.#base = key;
      this.#start = 0;
    } else if (key < this.#base) {
      const before = Array.from({ length: this.#base - key }, () => undefined);
      this.#values = [...before, ...this.#values];
      this.#base = key;
      this.#start = 0;
    }
    const at = key - this.#base;
    while (this.#values.length < at) this.#values.push(undefined);
    if (this.#values[at] === undefined) this.#size += 1;
    this.#values[at] = value;
    this.#start = Math.min(this.#start, at);
  }

  /** Removes a key and returns its value. */
  take(key: number): Value | undefined {
    const at = key - this.#base;
    const value = this.#values[at];
    if (value === undefined) return undefined;
    this.#values[at] = undefined;
    this.#size -= 1;
    if (at === this.#start) this.#advance();
    return value;
  }

  /** Removes all keys up to and including `key`, and returns their values in key order. */
  takeThrough(key: number): Value[] {
    return this.#takeBefore(Math.min(this.#values.length, key - this.#base + 1), () => true);
  }

  /** Removes all matching values and returns them in key order. */
  takeWhere(predicate: (value: Value) => boolean): Value[] {
    return this.#takeBefore(this.#values.length, predicate);
  }

  #takeBefore(end: number, predicate: (value: Value) => boolean): Value[] {
    const taken: Value[] = [];
    for (let at = this.#start; at < end; at += 1) {
      const value = this.#values[at];
      if (value === undefined || !predicate(value)) continue;
      taken.push(value);
      this.#values[at] = undefined;
    }
    this.#size -= taken.length;
    this.#advance();
    return taken;
  }

  #advance(): void {
    const { length } = this.#values;
    while (this.#start < length && this.#values[this.#start] === undefined) this.#start += 1;
    assert((this.#start === length) === (this.#size === 0), "the size must match the elements");
    if (this.#start < EMPTY_MAX.value || this.#start * 2 < length) return;
    this.#values.copyWithin(0, this.#start);
    this.#values.length = length - this.#start;
    this.#base += this.#start;
    this.#start = 0;
  }
}
