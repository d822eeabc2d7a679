/** Compares the range index with a linear search. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { RangeIndex, UNBOUNDED_END, type NamedRange } from "./range-index.ts";

const name = fc.string({ unit: fc.constantFrom("\0", "a", "b", "\u00ff"), maxLength: 3 });
const range = fc.record({ start: name, end: fc.oneof(name, fc.constantFrom(null, UNBOUNDED_END)) });

const contains = ({ start, end }: NamedRange, key: string): boolean =>
  end === null ? key === start : start <= key && key < end;

test("a key finds exactly the ranges that contain it, after any additions and deletions", async () => {
  const changes = fc.array(fc.tuple(fc.oneof(range, range, fc.nat()), name), {
    maxLength: 200,
    size: "max",
  });
  await fc.assert(
    fc.property(changes, (steps) => {
      const index = new RangeIndex<NamedRange>();
      const all: NamedRange[] = [];
      for (const [change, key] of steps) {
        if (typeof change !== "number") {
          all.push(change);
          index.add(change);
        } else if (all.length > 0) index.delete(all.splice(change % all.length, 1)[0]!);
        const found = index.groupsOf(key).flatMap(({ items }) => [...items]);
        const positions = found.map((each) => all.indexOf(each)).toSorted((a, b) => a - b);
        expect(positions).toEqual(all.flatMap((each, at) => (contains(each, key) ? [at] : [])));
      }
      for (const each of all) index.delete(each);
      expect([index.isEmpty, index.groupsOf("a")]).toEqual([true, []]);
    }),
  );
});
