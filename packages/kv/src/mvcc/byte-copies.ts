/** Decides when byte arrays must be copied as they enter or leave the store. */
import { ON_HEAP_BYTES_MAX } from "@raftarium/bytes";

/**
 * Returns a slice of a command in a form that can be stored. The slice is copied only if it would
 * retain a much larger buffer, because the copy costs more than the rest of a put.
 */
export function retainBytes(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  // Test the length first, because reading the `buffer` property of a short array allocates an
  // ArrayBuffer.
  return length <= ON_HEAP_BYTES_MAX ||
    bytes.buffer.byteLength - length <= ON_HEAP_BYTES_MAX + length / 4
    ? bytes
    : bytes.slice();
}

const BLOCK_BYTES = 16 * 1024;
let block = new Uint8Array(BLOCK_BYTES);
let used = 0;

/**
 * Copies a view from a `ByteReader` for use in a short-lived response. Copies share blocks, because
 * allocating a buffer costs far more than copying. Short arrays are never views and are returned
 * unchanged.
 */
export function copyForResponse(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  if (length <= ON_HEAP_BYTES_MAX) return bytes;
  if (used + length > BLOCK_BYTES) {
    block = new Uint8Array(BLOCK_BYTES);
    used = 0;
  }
  block.set(bytes, used);
  used += length;
  return block.subarray(used - length, used);
}
