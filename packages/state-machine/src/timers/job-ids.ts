/** Generates the ids of jobs, which handlers get as idempotency keys. */
import { sfc32 } from "@raftarium/node";

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

/** Formats the low 16 bits of a number. */
const toHex = (bits: number): string => HEX[(bits >>> 8) & 255]! + HEX[bits & 255]!;

/**
 * Returns a generator of UUIDs of version 4, given two seeds of about 48 bits each. Every node runs a
 * migration, so no release may change how they are derived.
 */
export function createIdGenerator(first: number, second: number): () => string {
  const next = sfc32(first, second, ((first / 2 ** 32) << 16) ^ (second / 2 ** 32));
  // Similar seeds give similar first outputs.
  for (let round = 0; round < 15; round += 1) next();
  return () => {
    const [a, b, c, d] = [next(), next(), next(), next()];
    const [version, variant] = [toHex((b & 0xfff) | 0x4000), toHex((c >>> 18) | 0x8000)];
    const parts = [toHex(a >>> 16) + toHex(a), toHex(b >>> 16), version, variant];
    return `${parts.join("-")}-${toHex(c)}${toHex(d >>> 16)}${toHex(d)}`;
  };
}
