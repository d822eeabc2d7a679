/** Seeded random number generator for the history generators. */
import type { Rng } from "./histories.ts";

/** Creates a mulberry32 generator, so that a failing seed is reproducible. */
export function createRng(seed: number): Rng {
  let state = seed;
  return {
    integer(min, max) {
      state = (state + 0x6d2b79f5) | 0;
      let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
      mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
      return min + (((mixed ^ (mixed >>> 14)) >>> 0) % (max - min + 1));
    },
  };
}
