/** Tests the determinism and distributions of the seeded RNG. */
import { expect, test } from "vitest";
import { createRng } from "./rng.ts";

test("the RNG produces equal sequences for equal seeds and different ones for adjacent seeds", () => {
  const samples = (seed: number): number[] => {
    const rng = createRng(seed);
    return Array.from({ length: 20 }, () => rng.integer(0, 1_000_000));
  };
  for (const seed of [0, 1, -1, 2 ** 32, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER]) {
    expect(samples(seed)).toEqual(samples(seed));
    expect(samples(seed)).not.toEqual(samples(seed === 0 ? 1 : seed - 1));
  }
  expect(samples(1)).not.toEqual(samples(2 ** 32 + 1));
});

test.each([0.5, Number.NaN, undefined, "first"])("the seed %o is refused", (seed) => {
  expect(() => createRng(seed as number)).toThrow(`expected an integer as the seed, got ${seed}`);
});

test("integer() is uniform over its range, including both bounds", () => {
  const rng = createRng(3);
  const counts = [0, 0, 0, 0, 0];
  for (let round = 0; round < 10_000; round += 1) counts[rng.integer(0, 4)]! += 1;
  for (const count of counts) expect(Math.abs(count - 2000)).toBeLessThan(200);
});

test("tail() is mostly below the mean, averages near the mean, and is capped at 20 times the mean", () => {
  const rng = createRng(5);
  const samples = Array.from({ length: 20_000 }, () => rng.tail(1000));
  const mean = samples.reduce((sum, value) => sum + value, 0) / samples.length;
  expect(mean).toBeGreaterThan(800);
  expect(mean).toBeLessThan(1100);
  expect(samples.filter((value) => value < 1000).length).toBeGreaterThan(12_000);
  expect(Math.max(...samples)).toBe(20_000);
});

test("a forked RNG is determined by its parent's seed and its label", () => {
  const parent = createRng(9);
  const fork = parent.fork(1);
  const first = fork.integer(0, 1_000_000);
  const again = createRng(9).fork(1).integer(0, 1_000_000);
  expect(first).toBe(again);
  expect(createRng(9).fork(2).integer(0, 1_000_000)).not.toBe(first);
});
