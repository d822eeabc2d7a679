/** Tests the bounded map from log index to item. */
import { expect, test } from "vitest";
import { RETAINED_INDEXES_MIN, IndexWindow } from "./index-window.ts";

test("the index window returns stored items, and undefined for gaps", () => {
  const window = new IndexWindow<string>();
  window.set(1, "a");
  window.set(4, "b");
  window.set(4, "c");
  const found = [0, 1, 2, 4, 5].map((index) => window.get(index));
  expect(found).toEqual([undefined, "a", undefined, "c", undefined]);
});

test("the index window evicts old indexes and ignores later writes to them", () => {
  const window = new IndexWindow<number>();
  for (let index = 1; index <= 1_000_000; index += 1) window.set(index, index);
  expect(window.size).toBeLessThan(RETAINED_INDEXES_MIN * 1.1);
  expect(window.get(1_000_000)).toBe(1_000_000);
  expect(window.get(1_000_001 - RETAINED_INDEXES_MIN)).toBe(1_000_001 - RETAINED_INDEXES_MIN);
  expect(window.get(1)).toBeUndefined();
  window.set(1, 7);
  expect(window.get(1)).toBeUndefined();
});

test("the index window stays small when the first index is very high", () => {
  const window = new IndexWindow<number>();
  window.set(2 ** 40, 5);
  expect(window.size).toBeLessThan(10_000);
  expect(window.get(2 ** 40)).toBe(5);
});
