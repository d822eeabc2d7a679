import { SMALL_BYTES } from "@raftarium/bytes";

/**
 * Part of a command, to be stored. It is copied if it would keep much more than itself in memory.
 * Otherwise it is stored as it is: the copy would cost more than all the rest of a put.
 */
export function keep(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  // Short arrays come first: asking one for its buffer would allocate one.
  return length <= SMALL_BYTES || bytes.buffer.byteLength - length <= SMALL_BYTES + length / 4
    ? bytes
    : bytes.slice();
}

const BLOCK_BYTES = 16 * 1024;
let block = new Uint8Array(BLOCK_BYTES);
let used = 0;

/**
 * What a `ByteReader` gave, for an answer, which is soon gone: views are copied. The copies share blocks, as memory of
 * its own costs an array far more than the copy. Short arrays are no views.
 */
export function lend(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  if (length <= SMALL_BYTES) return bytes;
  if (used + length > BLOCK_BYTES) {
    block = new Uint8Array(BLOCK_BYTES);
    used = 0;
  }
  block.set(bytes, used);
  used += length;
  return block.subarray(used - length, used);
}
