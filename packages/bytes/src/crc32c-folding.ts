/**
 * Shortens an input without changing its CRC-32C, using only XOR.
 *
 * x^209 + x^144 + x^54 + x^39 + x^14 + 1 is a multiple of the CRC's polynomial, and so is its 64th
 * power, which over GF(2) has the same terms with 64 times the exponents. Adding a multiple keeps the
 * remainder, so a 64-bit word can be removed by XORing it into five later words. Only the last 209
 * words remain (Russell, "Chorba", 2024).
 */
import { putU32 } from "./numbers.ts";

const DEGREE = 209;
const LOWER_EXPONENTS = [0, 14, 39, 54, 144];
const WORD_BYTES = 8;
const CARRY_BYTES = DEGREE * WORD_BYTES;
/** The input is copied in blocks, which aligns its words and keeps them in the L1 cache. */
const BLOCK_BYTES = 16 * 1024;

/**
 * Returns bytes that take a zeroed CRC register to the same value as `bytes` take `register`. The
 * input must have at least 210 words, and the next call overwrites the result.
 */
export const foldForCrc32c = /* @__PURE__ */ createFolder();

/**
 * The arrays are local and the hot loop has literals, because the bundler turns top-level constants
 * into variables, which V8 loads and checks at every use.
 */
function createFolder(): (bytes: Uint8Array, register: number) => Uint8Array {
  /** The last 209 words that were removed (the carry), followed by the current block. */
  const buffer = new Uint8Array(CARRY_BYTES + BLOCK_BYTES);
  const words = new BigInt64Array(buffer.buffer);
  const halves = new Int32Array(buffer.buffer);

  const foldBlock = (wordCount: number): void => {
    for (let at = 0; at < wordCount; at += 1) {
      words[at + 209]! ^=
        words[at]! ^ words[at + 14]! ^ words[at + 39]! ^ words[at + 54]! ^ words[at + 144]!;
    }
  };

  /** The tail's words are not removed, so they receive only the carry, and not each other. */
  const addCarryToTail = (exponent: number): void => {
    // With 64-bit words, V8 can keep allocating bigints in this short loop.
    const distance = 2 * (DEGREE - exponent);
    for (let at = 2 * exponent, end = 2 * DEGREE; at < end; at += 1)
      halves[at + distance]! ^= halves[at]!;
  };

  return (bytes, register) => {
    const tailBytes = CARRY_BYTES + (bytes.length % WORD_BYTES);
    const tailStart = bytes.length - tailBytes;
    // The carry's first word reaches only the input's first word, to which a CRC adds its register.
    putU32(buffer.fill(0, 0, CARRY_BYTES), 0, register);
    for (let at = 0; at < tailStart; at += BLOCK_BYTES) {
      const length = Math.min(BLOCK_BYTES, tailStart - at);
      buffer.set(bytes.subarray(at, at + length), CARRY_BYTES);
      // A shift tells V8 that the count is an integer, which makes the loop a fifth faster.
      foldBlock(length >>> 3);
      buffer.copyWithin(0, length, length + CARRY_BYTES);
    }
    buffer.set(bytes.subarray(tailStart), CARRY_BYTES);
    for (const exponent of LOWER_EXPONENTS) addCarryToTail(exponent);
    return buffer.subarray(CARRY_BYTES, CARRY_BYTES + tailBytes);
  };
}
