/** 64-bit state fingerprints, stored as pairs of 32-bit integers, and a hash set of them. */

/**
 * Returns two independent hashes of a string: FNV-1a with different primes, followed by Murmur's
 * finalizer.
 */
export function fingerprintOf(text: string): readonly [number, number] {
  let high = 0x811c9dc5;
  let low = 0x9747b28c;
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    high = Math.imul(high ^ code, 0x01000193);
    low = Math.imul(low ^ code, 0x5bd1e995);
    low ^= low >>> 15;
  }
  return [murmurFinalize(high ^ (low << 7)), murmurFinalize(low ^ Math.imul(high, 0x85ebca6b))];
}

/** Murmur's finalizer, which makes every output bit depend on every input bit. */
export function murmurFinalize(word: number): number {
  let value = word | 0;
  value = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  value = Math.imul(value ^ (value >>> 13), 0xc2b2ae35);
  return (value ^ (value >>> 16)) | 0;
}

/**
 * A set of fingerprints, numbered in insertion order. It uses open addressing to avoid one object
 * per element.
 */
export class FingerprintSet {
  #highs = new Int32Array(1 << 16);
  #lows = new Int32Array(1 << 16);
  #table = new Int32Array(1 << 17).fill(-1);
  #count = 0;

  get size(): number {
    return this.#count;
  }

  /** Adds a fingerprint. Returns false if it was already in the set. */
  add(high: number, low: number): boolean {
    const slot = this.#slotOf(high, low);
    if (this.#table[slot] !== -1) return false;
    if (this.#count === this.#highs.length) this.#growLists();
    this.#highs[this.#count] = high;
    this.#lows[this.#count] = low;
    this.#table[slot] = this.#count;
    this.#count += 1;
    if (this.#count * 2 > this.#table.length) this.#growTable();
    return true;
  }

  /** Returns the insertion number of a fingerprint, or -1 if it is not in the set. */
  numberOf(high: number, low: number): number {
    return this.#table[this.#slotOf(high, low)]!;
  }

  #slotOf(high: number, low: number): number {
    const mask = this.#table.length - 1;
    let slot = (high ^ Math.imul(low, 0x9e3779b1)) & mask;
    for (;;) {
      const number = this.#table[slot]!;
      if (number === -1) return slot;
      if (this.#highs[number] === high && this.#lows[number] === low) return slot;
      slot = (slot + 1) & mask;
    }
  }

  #growLists(): void {
    const [highs, lows] = [this.#highs, this.#lows];
    this.#highs = new Int32Array(highs.length * 2);
    this.#lows = new Int32Array(lows.length * 2);
    this.#highs.set(highs);
    this.#lows.set(lows);
  }

  #growTable(): void {
    this.#table = new Int32Array(this.#table.length * 2).fill(-1);
    for (let number = 0; number < this.#count; number += 1) {
      this.#table[this.#slotOf(this.#highs[number]!, this.#lows[number]!)] = number;
    }
  }
}
