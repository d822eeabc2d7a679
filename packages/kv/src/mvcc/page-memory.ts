/**
 * A slab allocator for pages of different sizes. Pages are carved from large blocks, so that
 * short-lived arrays do not fragment their memory. A freed allocation is reused for another page of
 * the same size.
 */
export interface Allocation {
  block: Uint8Array;
  start: number;
  size: number;
}

/** Every allocation size is a multiple of this. */
const STEP_BYTES = 1024;
const BLOCK_BYTES_MAX = 1024 * 1024;

/** The free list for allocations of one size. */
interface Shelf {
  free: Allocation[];
  /**
   * The number of allocations in the next block. It doubles with each block, up to
   * `BLOCK_BYTES_MAX`.
   */
  placesPerBlock: number;
}

export class PageMemory {
  /** The size classes, indexed by size divided by `STEP_BYTES`. */
  readonly #shelves: Shelf[] = [];
  /** The number of live allocations in each block. */
  readonly #taken = new Map<Uint8Array, number>();

  /** Allocates at least `length` bytes. The memory is not zeroed. */
  take(length: number): Allocation {
    const steps = Math.ceil(length / STEP_BYTES);
    const shelf = (this.#shelves[steps] ??= { free: [], placesPerBlock: 1 });
    if (shelf.free.length === 0) addBlock(shelf, steps * STEP_BYTES);
    const place = shelf.free.pop()!;
    this.#taken.set(place.block, (this.#taken.get(place.block) ?? 0) + 1);
    return place;
  }

  release({ block, start, size }: Allocation): void {
    const shelf = this.#shelves[size / STEP_BYTES]!;
    shelf.free.push({ block, start, size });
    const taken = this.#taken.get(block)! - 1;
    this.#taken.set(block, taken);
    // Keep one empty block in reserve for the next allocation.
    if (taken > 0 || shelf.free.length * size < block.length * 2) return;
    this.#taken.delete(block);
    shelf.free = shelf.free.filter((place) => place.block !== block);
  }
}

function addBlock(shelf: Shelf, size: number): void {
  const block = new Uint8Array(shelf.placesPerBlock * size);
  for (let start = 0; start < block.length; start += size) shelf.free.push({ block, start, size });
  shelf.placesPerBlock = Math.min(shelf.placesPerBlock * 2, Math.floor(BLOCK_BYTES_MAX / size));
}
