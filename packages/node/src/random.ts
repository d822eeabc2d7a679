/** A seeded pseudorandom number generator. */
import type { Random } from "@raftarium/raft";

/**
 * Creates an sfc32 generator (by Chris Doty-Humphrey) of unsigned 32-bit integers. The same state
 * gives the same sequence on every JavaScript engine. It is not cryptographically secure.
 */
export function sfc32(stateA: number, stateB: number, stateC: number): () => number {
  let a = stateA | 0;
  let b = stateB | 0;
  let c = stateC | 0;
  let counter = 1;
  return () => {
    const sum = (((a + b) | 0) + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (((c << 21) | (c >>> 11)) + sum) | 0;
    return sum >>> 0;
  };
}

/**
 * Creates a seeded RNG for the core's election timeouts and other reproducible randomness.
 *
 * @param seed Any safe integer.
 */
export function createRandom(seed: number): Random {
  const next = sfc32(seed % 0x1_0000_0000, Math.floor(seed / 0x1_0000_0000), 0x9e37_79b9);
  // Similar seeds give similar first outputs, so discard a few rounds.
  for (let round = 0; round < 15; round++) next();

  function below(range: number): number {
    if (range <= 0x1_0000_0000) {
      // Rejection sampling: values in the last, incomplete interval would bias the result toward
      // small numbers.
      const limit = 0x1_0000_0000 - (0x1_0000_0000 % range);
      let value = next();
      while (value >= limit) value = next();
      return value % range;
    }
    return ((next() & 0x1f_ffff) * 0x1_0000_0000 + next()) % range;
  }

  return {
    integer(min, max) {
      if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || max < min) {
        throw new RangeError(
          `cannot generate a random integer: expected integers min <= max, got ${min} and ${max}`,
        );
      }
      return min + below(max - min + 1);
    },
  };
}
