/**
 * A pool allocator for pages of different sizes. Pages are carved from large blocks, so that
 * short-lived arrays do not fragment their memory. A freed allocation is reused for another page of
 * the same size.
 */
import { knob } from "@raftarium/knobs";
import { assert } from "@raftarium/raft/assert";

/** A region of a block that one page uses. */
export interface Allocation {
  block: Uint8Array;
  start: number;
  size: number;
}

/** Every allocation size is a multiple of this. */
const STEP_BYTES = 1024;
const BLOCK_BYTES_MAX = knob("pageAllocator.blockBytesMax", 1024 * 1024, [8192]);
/** A size class without live allocations is reset if it has more free ones than this. */
const UNUSED_RESERVE_MAX = knob("pageAllocator.unusedReserveMax", 16, [1]);

/** The free list for allocations of one size. */
interface SizeClass {
  free: Allocation[];
  liveCount: number;
  /**
   * The number of allocations that the next memory block will hold. The number doubles with each
   * block, until the block size reaches `BLOCK_BYTES_MAX`.
   */
  allocationsPerBlock: number;
}

export class PageAllocator {
  /** The size classes, indexed by size divided by `STEP_BYTES`. */
  readonly #sizeClasses: SizeClass[] = [];
  /** The number of live allocations in each block. */
  readonly #liveCounts = new Map<Uint8Array, number>();

  /** Allocates at least `length` bytes. The memory is not zeroed. */
  allocate(length: number): Allocation {
    const steps = Math.ceil(length / STEP_BYTES);
    this.#sizeClasses[steps] ??= createSizeClass();
    const sizeClass = this.#sizeClasses[steps];
    if (sizeClass.free.length === 0) addBlock(sizeClass, steps * STEP_BYTES);
    const allocation = sizeClass.free.pop()!;
    this.#liveCounts.set(allocation.block, (this.#liveCounts.get(allocation.block) ?? 0) + 1);
    sizeClass.liveCount += 1;
    return allocation;
  }

  release({ block, start, size }: Allocation): void {
    const sizeClass = this.#sizeClasses[size / STEP_BYTES]!;
    sizeClass.free.push({ block, start, size });
    const liveCount = this.#liveCounts.get(block)! - 1;
    assert(liveCount >= 0, "an allocation must be released only once");
    this.#liveCounts.set(block, liveCount);
    sizeClass.liveCount -= 1;
    if (sizeClass.liveCount === 0 && sizeClass.free.length > UNUSED_RESERVE_MAX.value) {
      for (const allocation of sizeClass.free) this.#liveCounts.delete(allocation.block);
      this.#sizeClasses[size / STEP_BYTES] = createSizeClass();
      return;
    }
    // Keep one empty block in reserve for the next allocation.
    if (liveCount > 0 || sizeClass.free.length * size < block.length * 2) return;
    this.#liveCounts.delete(block);
    sizeClass.free = sizeClass.free.filter((allocation) => allocation.block !== block);
  }
}

function createSizeClass(): SizeClass {
  return { free: [], liveCount: 0, allocationsPerBlock: 1 };
}

function addBlock(sizeClass: SizeClass, size: number): void {
  const block = new Uint8Array(sizeClass.allocationsPerBlock * size);
  for (let start = 0; start < block.length; start += size)
    sizeClass.free.push({ block, start, size });
  sizeClass.allocationsPerBlock = Math.min(
    sizeClass.allocationsPerBlock * 2,
    Math.floor(BLOCK_BYTES_MAX.value / size),
  );
}
