/** Tests of the seeded RNG. */
import { expect, test } from "vitest";
import { createRandom } from "./random.ts";

test("the RNG repeats its sequence for the same seed and differs for another seed", () => {
  const sample = (seed: number) => {
    const random = createRandom(seed);
    return Array.from({ length: 8 }, () => random.integer(0, 1_000_000));
  };
  expect(sample(42)).toEqual(sample(42));
  expect(sample(42)).not.toEqual(sample(43));
  expect(sample(2 ** 40)).not.toEqual(sample(0));
  expect(sample(42)).toMatchInlineSnapshot(`
    [
      880484,
      76707,
      7345,
      221389,
      303588,
      718158,
      825256,
      311457,
    ]
  `);
});

test("random integers are uniformly distributed and include both bounds", () => {
  const random = createRandom(1);
  const counts = new Map<number, number>();
  for (let i = 0; i < 60_000; i++) {
    const value = random.integer(5, 10);
    counts.set(value, (counts.get(value) ?? 0) + 1);
  }
  expect([...counts.keys()].toSorted((a, b) => a - b)).toEqual([5, 6, 7, 8, 9, 10]);
  for (const count of counts.values()) expect(Math.abs(count - 10_000)).toBeLessThan(500);
});

test("the RNG supports single-value ranges and ranges above 32 bits, and rejects an empty range", () => {
  const random = createRandom(9);
  expect(random.integer(3, 3)).toBe(3);
  let highest = 0;
  for (let i = 0; i < 100; i++) {
    const value = random.integer(0, 2 ** 50);
    expect(Number.isSafeInteger(value)).toBe(true);
    highest = Math.max(highest, value);
  }
  expect(highest).toBeGreaterThan(2 ** 45);
  expect(() => random.integer(2, 1)).toThrow(/min <= max, got 2 and 1/);
});
