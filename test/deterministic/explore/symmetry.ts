/**
 * Symmetry reduction. States that differ only by a permutation of node ids behave identically, so
 * the search explores only one of them.
 */
import { fingerprintOf } from "./fingerprint.ts";

/** The identity permutation. */
export const IDENTITY_PERMUTATION: readonly number[] = [0, 1, 2, 3, 4, 5];

/**
 * Returns the permutations that exchange node ids only within each group, starting with the identity.
 * Each maps `id` to `permutation[id]`.
 */
export function permutationsOf(...groups: (readonly number[])[]): (readonly number[])[] {
  let permutations = [IDENTITY_PERMUTATION];
  for (const group of groups) {
    for (const [at, id] of group.entries()) {
      permutations = permutations.flatMap((before) =>
        group.slice(at).map((other) => before.with(id, before[other]!).with(other, before[id]!)),
      );
    }
  }
  return permutations;
}

/**
 * The fingerprints of numbered items, such as node states or messages, under every permutation of
 * node ids. A cluster state's fingerprint is the sum of its parts' fingerprints, so a step can
 * update it incrementally.
 */
export class Fingerprints {
  readonly #permutations: readonly (readonly number[])[];
  #highs = new Int32Array(1024);
  #lows = new Int32Array(1024);
  #count = 0;

  constructor(permutations: readonly (readonly number[])[]) {
    this.#permutations = permutations;
  }

  /**
   * Adds an item's fingerprints to the table. Items are numbered from 0 in insertion order.
   * `textOf` encodes the item under a given permutation of node ids.
   */
  push(textOf: (permutation: readonly number[]) => string): void {
    const start = this.#count * this.#permutations.length;
    if (start + this.#permutations.length > this.#highs.length) this.#grow();
    for (const [at, permutation] of this.#permutations.entries()) {
      const [high, low] = fingerprintOf(textOf(permutation));
      this.#highs[start + at] = high;
      this.#lows[start + at] = low;
    }
    this.#count += 1;
  }

  /** Adds an item's fingerprints to the sums if `times` is 1, or subtracts them if it is -1. */
  addTo(highs: Int32Array, lows: Int32Array, number: number, times: number): void {
    const start = number * this.#permutations.length;
    for (let at = 0; at < this.#permutations.length; at += 1) {
      highs[at] = highs[at]! + times * this.#highs[start + at]!;
      lows[at] = lows[at]! + times * this.#lows[start + at]!;
    }
  }

  #grow(): void {
    const [highs, lows] = [this.#highs, this.#lows];
    this.#highs = new Int32Array(highs.length * 2);
    this.#lows = new Int32Array(lows.length * 2);
    this.#highs.set(highs);
    this.#lows.set(lows);
  }
}
