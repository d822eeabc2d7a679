/**
 * Shared storage for the small values of keys that are stored as objects. A buffer per value would
 * add about 400 bytes of heap and native memory to each version.
 *
 * Values are appended in write order and never overwritten, so views of them stay valid. Pruning
 * follows the same order and detaches the values that survive it, after which the garbage collector
 * frees the block. A restore appends in key order, so its blocks may remain until the snapshot's
 * revision is compacted.
 */
import { knob } from "@raftarium/bytes";
import { retainBytes } from "./byte-copies.ts";
import { valueOf, type Version } from "./version.ts";

const BLOCK_BYTES = knob("valueBlocks.blockBytes", 32 * 1024, [64, 1024]);
/** Larger values keep their own buffers, which bounds the unused space at the end of a block. */
const sharedBytesMax = (): number => BLOCK_BYTES.value / 16;

export class ValueBlocks {
  #block = new Uint8Array(0);
  #usedBytes = 0;

  /** Stores the value of a new version, which must also enter the prune queue. */
  retain(version: Version): void {
    const value = valueOf(version);
    if (value === null) return;
    if (value.length > sharedBytesMax()) {
      version.block = retainBytes(value);
      return;
    }
    if (this.#usedBytes + value.length > this.#block.length) {
      this.#block = new Uint8Array(BLOCK_BYTES.value);
      this.#usedBytes = 0;
    }
    this.#block.set(value, this.#usedBytes);
    version.block = this.#block;
    version.valueStart = this.#usedBytes;
    this.#usedBytes += value.length;
  }
}

/** Copies a value that outlives its neighbors, so that it does not retain their block. */
export function detachValue(version: Version): void {
  const { block, valueStart, valueLength } = version;
  if (block === null || block.length === valueLength) return;
  version.block = block.slice(valueStart, valueStart + valueLength);
  version.valueStart = 0;
}
