/** Tests that labels are bounded, readable and different for different bytes. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { labelOf, labelStartsWith, parseLabel } from "./label.ts";
import { hasControlCharacters, sanitizeForDisplay } from "./sanitize.ts";
import { bytesOf } from "./text.ts";

const RUNS = { numRuns: 500 };
const TRICKY = ["\\", "n", "\n", "x41", "u{41}", " ", "…", "#00000000…", "\u2068", "א", "\u0301"];
const anyBytes = fc
  .array(
    fc.oneof(
      fc.uint8Array(),
      fc.string({ unit: "binary" }).map(bytesOf),
      fc.string({ size: "medium" }).map(bytesOf),
      fc.string({ unit: fc.constantFrom(...TRICKY) }).map(bytesOf),
    ),
    { maxLength: 5 },
  )
  .map((parts) => new Uint8Array(Buffer.concat(parts)));

test.each([
  ["früchte 🍐 👩‍🔬 梨", "früchte 🍐 👩‍🔬 梨"],
  ["a: 1\r\n\tb", String.raw`a: 1\r\n\tb`],
  [String.raw`C:\new`, String.raw`C:\\new`],
  [" a b ", String.raw`\x20a b\x20`],
  ["\ufeffa\u00a0b\u200d\0", String.raw`\u{feff}a\u{a0}b\u{200d}\x00`],
  ["e\u0301", String.raw`e\u{301}`],
])("the label of %j is %s", (text, label) => {
  expect(labelOf(bytesOf(text))).toBe(label);
});

test("a shortened label keeps whole characters at both ends", () => {
  expect(labelOf(bytesOf(`a${"🍐".repeat(99)}z`))).toMatch(/^a🍐{23}…#[\da-f]{8}…🍐{4}z$/u);
});

test("a label of unlimited length determines its bytes, also after it is sanitized", async () => {
  const property = fc.property(anyBytes, (bytes) => {
    const label = sanitizeForDisplay(labelOf(bytes, Infinity));
    expect(parseLabel(label)).toEqual({ head: bytes, tail: null });
  });
  await fc.assert(property, RUNS);
});

test("a label is short and printable, and changes with any byte", async () => {
  const property = fc.property(anyBytes, fc.nat(), fc.nat(7), (bytes, position, bit) => {
    fc.pre(bytes.length > 0);
    const [label, at] = [labelOf(bytes), position % bytes.length];
    expect(label.length).toBeLessThanOrEqual(80);
    expect(hasControlCharacters(label)).toBe(false);
    expect(label.trim()).toBe(label);
    expect(labelOf(bytes.with(at, bytes[at]! ^ (1 << bit)))).not.toBe(label);
  });
  await fc.assert(property, RUNS);
});

test("labelStartsWith is exact, except where the prefix reaches the omitted bytes", async () => {
  const property = fc.property(anyBytes, fc.nat(), (bytes, position) => {
    fc.pre(bytes.length > 0);
    const [label, at] = [labelOf(bytes), position % bytes.length];
    const prefixes = [bytes, bytes.with(at, bytes[at]! ^ 1)].map((all) => all.slice(0, at + 1));
    expect(prefixes.map((prefix) => labelStartsWith(label, prefix))).toEqual(
      at < parseLabel(label).head.length ? ["yes", "no"] : ["perhaps", "perhaps"],
    );
  });
  await fc.assert(property, RUNS);
});
