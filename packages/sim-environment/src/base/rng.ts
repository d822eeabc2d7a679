/** The simulator's seeded random number generator (RNG). */
import { sfc32 } from "@raftarium/node";
import type { Random } from "@raftarium/raft";

/**
 * A seeded RNG. It uses only integer arithmetic and exactly rounded operations, so a seed produces
 * the same run on every host and JavaScript engine.
 */
export interface Rng extends Random {
  /** Returns a multiple of 2^-32 in the range [0, 1). */
  fraction(): number;
  /** Returns true with the given probability (0 to 1). */
  happens(probability: number): boolean;
  pick<Item>(items: readonly Item[]): Item;
  /** Returns a copy of `items` in random order. */
  shuffled<Item>(items: readonly Item[]): Item[];
  /**
   * Samples a long-tailed duration (Pareto, shape 2). Most values are near 0, the average is about
   * `mean`, and the maximum is 20 times `mean`.
   */
  tail(mean: number): number;
  /** Derives an independent RNG. `label` distinguishes RNGs that derive from the same seed. */
  fork(label: number): Rng;
}

/** Creates an RNG. The seed may be any safe integer. */
export function createRng(seed: number, label = 0): Rng {
  // A seed such as `Math.random()` or a name would always repeat the run of seed 0.
  if (seed % 1 !== 0) throw new RangeError(`expected an integer as the seed, got ${seed}`);
  const low = (seed % 0x1_0000_0000) | 0;
  const high = Math.floor(seed / 0x1_0000_0000) | 0;
  const a = mix(low ^ 0x2545f491);
  const b = mix(high ^ a);
  const next = sfc32(a, b, mix(label ^ b));
  for (let round = 0; round < 12; round += 1) next();

  const rng: Rng = {
    fraction: () => next() / 0x1_0000_0000,
    integer: (min, max) => min + Math.floor((next() / 0x1_0000_0000) * (max - min + 1)),
    happens: (probability) => probability > 0 && next() / 0x1_0000_0000 < probability,
    pick(items) {
      const item = items[rng.integer(0, items.length - 1)];
      if (item === undefined) throw new Error("cannot pick: expected at least one item, got none");
      return item;
    },
    shuffled(items) {
      const copy = [...items];
      for (let last = copy.length - 1; last > 0; last -= 1) {
        const other = rng.integer(0, last);
        const kept = copy[last]!;
        copy[last] = copy[other]!;
        copy[other] = kept;
      }
      return copy;
    },
    tail(mean) {
      const long = 1 / Math.sqrt(1 - next() / 0x1_0000_0000) - 1;
      return Math.floor(mean * Math.min(long, 20));
    },
    fork: (forkLabel) => createRng(next() * 0x20_0000 + (next() >>> 11), forkLabel),
  };
  return rng;
}

/** Mixes each input bit into all 32 output bits, using the MurmurHash3 finalizer. */
function mix(value: number): number {
  let hash = value | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
