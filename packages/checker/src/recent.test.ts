/** Tests the bounded map from log index to item. */
import { expect, test } from "vitest";
import { RECENT_MAX, Recent } from "./recent.ts";

test("the index window returns stored items, and undefined for gaps", () => {
  const recent = new Recent<string>();
  recent.set(1, "a");
  recent.set(4, "b");
  recent.set(4, "c");
  const found = [0, 1, 2, 4, 5].map((index) => recent.get(index));
  expect(found).toEqual([undefined, "a", undefined, "c", undefined]);
});

test("the index window evicts old indexes and ignores later writes to them", () => {
  const recent = new Recent<number>();
  for (let index = 1; index <= 1_000_000; index += 1) recent.set(index, index);
  expect(recent.size).toBeLessThan(RECENT_MAX * 1.1);
  expect(recent.get(1_000_000)).toBe(1_000_000);
  expect(recent.get(1_000_001 - RECENT_MAX)).toBe(1_000_001 - RECENT_MAX);
  expect(recent.get(1)).toBeUndefined();
  recent.set(1, 7);
  expect(recent.get(1)).toBeUndefined();
});

test("the index window stays small when the first index is very high", () => {
  const recent = new Recent<number>();
  recent.set(2 ** 40, 5);
  expect(recent.size).toBeLessThan(10_000);
  expect(recent.get(2 ** 40)).toBe(5);
});
