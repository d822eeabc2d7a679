/**
 * Small arrays share buffers, as Node.js's Buffers do, because a buffer costs a microsecond to
 * allocate and about 300 bytes to keep.
 */
import { ON_HEAP_BYTES_MAX } from "./byte-writer.ts";

const POOL_BYTES = 16 * 1024;
let pool = new Uint8Array(0);
let poolOffset = 0;

/** Returns a zeroed array. It may retain its neighbors, so it suits data that is freed in order. */
export function allocatePooled(length: number): Uint8Array {
  if (length <= ON_HEAP_BYTES_MAX || length > POOL_BYTES / 4) return new Uint8Array(length);
  if (poolOffset + length > pool.length) [pool, poolOffset] = [new Uint8Array(POOL_BYTES), 0];
  const start = poolOffset;
  poolOffset += length;
  return pool.subarray(start, poolOffset);
}
