/** Tests that compare `SequenceMap` with a `Map`. */
import { expect, test } from "vitest";
import { createRandom } from "./random.ts";
import { SequenceMap } from "./sequence-map.ts";

test("SequenceMap returns a stored value until it is taken", () => {
  const map = new SequenceMap<string>();
  map.set(7, "seven");
  map.set(9, "nine");
  expect([map.get(7), map.get(8), map.get(9), map.get(6)]).toEqual([
    "seven",
    undefined,
    "nine",
    undefined,
  ]);
  expect([map.take(7), map.take(7), map.size]).toEqual(["seven", undefined, 1]);
  map.set(5, "five");
  expect([map.take(5), map.take(9), map.size]).toEqual(["five", "nine", 0]);
});

test("SequenceMap behaves like a Map under random inserts and removals", () => {
  const source = createRandom(11);
  const random = (): number => source.integer(0, 999_999) / 1_000_000;
  const map = new SequenceMap<number>();
  const model = new Map<number, number>();
  let next = 1;
  for (let step = 0; step < 20_000; step += 1) {
    const sample = random();
    if (sample < 0.5) {
      next += sample < 0.02 ? 200 : 1;
      map.set(next, step);
      model.set(next, step);
    } else if (sample < 0.97) {
      const keys = [...model.keys()];
      const key = keys[sample < 0.9 ? 0 : Math.floor(random() * keys.length)] ?? next;
      expect(map.take(key)).toBe(model.get(key));
      model.delete(key);
    } else if (sample < 0.985) {
      // Reuse an earlier key, which may still be present, as happens after a log truncation.
      next = Math.max(1, next - Math.floor(random() * 100));
      map.set(next, step);
      model.set(next, step);
    } else if (sample < 0.99) {
      const predicate = (value: number): boolean => value % 3 === 0;
      const taken = [...model.entries()].filter(([, value]) => predicate(value));
      taken.sort(([left], [right]) => left - right);
      expect(map.takeWhere(predicate)).toEqual(taken.map(([, value]) => value));
      for (const [key] of taken) model.delete(key);
    } else {
      const through = next - Math.floor(random() * 100);
      const taken = [...model.entries()].filter(([key]) => key <= through);
      taken.sort(([left], [right]) => left - right);
      expect(map.takeThrough(through)).toEqual(taken.map(([, value]) => value));
      for (const [key] of taken) model.delete(key);
    }
    expect(map.size).toBe(model.size);
    expect(map.get(next)).toBe(model.get(next));
  }
});
