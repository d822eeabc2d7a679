/** A property test that compares the packed index with a sorted map. */
import { fromBinaryString, ByteWriter, bytesOf, nameOf } from "@raftarium/bytes";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { newestVersionOf, writeEntry } from "./entry-codec.ts";
import { packedBytesMax, PackedKeys } from "./packed-keys.ts";

function entryOf(name: string, valueLength: number): Uint8Array {
  const writer = new ByteWriter();
  const value = new Uint8Array(valueLength).fill(valueLength);
  const fields = { createRevision: 1, modRevision: 300, version: 2, order: 0 };
  writeEntry(writer, bytesOf(name), [{ value, ...fields }]);
  return writer.take();
}

function allFrom(keys: PackedKeys, start: string, end: string | null): string[] {
  const found: string[] = [];
  const cursor = keys.from(start);
  while (cursor.isBefore(end, 0)) found.push(nameOf(cursor.take()));
  return found;
}

const step = fc.record({
  // Use only a few key prefixes. The long one makes the key's encoded length take two bytes.
  name: fc
    .tuple(fc.constantFrom("a", "b", "x".repeat(200)), fc.nat(400))
    .map(([prefix, number]) => `${prefix}${number}`),
  valueLength: fc.oneof(fc.nat(40), fc.nat(packedBytesMax() - 250)),
});

const someSteps = fc.array(step, { maxLength: 400 });

test("packed keys can be found and scanned in order after any restores, puts and removals", async () => {
  await fc.assert(
    fc.property(someSteps, someSteps, step, step, (restored, steps, from, to) => {
      const keys = new PackedKeys();
      const model = new Map<string, string>();
      for (const { name, valueLength } of restored)
        model.set(name, nameOf(entryOf(name, valueLength)));
      for (const name of [...model.keys()].toSorted()) {
        const entry = fromBinaryString(model.get(name)!);
        // During a restore, an entry that spans two chunks is added with `put` instead of `append`.
        if (entry.length % 4 === 0) keys.put(name, entry, Infinity);
        else keys.append(entry, newestVersionOf(entry), Infinity);
      }
      for (const { name, valueLength } of steps) {
        // Existing keys are sometimes overwritten instead of removed.
        if (valueLength % 3 > 0 && model.delete(name)) keys.remove(name);
        else {
          const entry = entryOf(name, valueLength);
          keys.put(name, entry, Infinity);
          model.set(name, nameOf(entry));
        }
      }
      const sorted = [...model].toSorted(([left], [right]) => (left < right ? -1 : 1));
      expect(allFrom(keys, "", null)).toEqual(sorted.map(([, entry]) => entry));
      const between = sorted.filter(([name]) => name >= from.name && name < to.name);
      expect(allFrom(keys, from.name, to.name)).toEqual(between.map(([, entry]) => entry));
      for (const { name } of [...steps, from, to]) {
        const found = keys.find(name);
        expect(found && nameOf(found)).toBe(model.get(name) ?? null);
      }
    }),
    { numRuns: 200 },
  );
});
