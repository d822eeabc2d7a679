/** Compares the optimized CRC-32C with its definition. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { crc32c } from "./crc32c.ts";

function crcBitByBit(bytes: Uint8Array, seed: number): number {
  let crc = ~seed;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (-(crc & 1) & 0x82f6_3b78);
  }
  return ~crc >>> 0;
}

/** Expands a number to bytes, which is much faster than generating each byte with fast-check. */
function createBytes(length: number, seed: number): Uint8Array {
  let state = seed;
  return new Uint8Array(length).map(() => (state = Math.imul(state, 1_664_525) + 12_345) >>> 24);
}

const near = (length: number) => fc.integer({ min: length - 15, max: length - 1 });

test.each([
  ["short inputs", fc.nat(100)],
  ["the shortest folded inputs", near(8192)],
  ["inputs that end with a full block and the tail", near(16_384 + 1672)],
  ["inputs of several blocks", fc.integer({ min: 20_000, max: 70_000 })],
])("crc32c equals the plain algorithm at every alignment for %s", async (_name, lengths) => {
  const property = fc.property(lengths, fc.integer(), fc.nat(2 ** 32 - 1), (length, data, seed) => {
    const input = createBytes(length + 16, data);
    const prefixCrc = crcBitByBit(input.subarray(0, length), seed);
    for (let offset = 0; offset < 8; offset += 1) {
      const shifted = new Uint8Array(offset + input.length).fill(0xff);
      shifted.set(input, offset);
      for (let end = length; end < input.length; end += 1) {
        const expected = crcBitByBit(input.subarray(length, end), prefixCrc);
        expect(crc32c(shifted, offset, offset + end, seed)).toBe(expected);
        expect(crc32c(shifted.subarray(offset), 0, end, seed)).toBe(expected);
      }
    }
  });
  await fc.assert(property, { numRuns: 10 });
});
