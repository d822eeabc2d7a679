/**
 * Memory for pages of different sizes, cut from large blocks: it stays whole beside the many short
 * arrays that come and go. What one page leaves serves another of its size.
 */
export interface Allocation {
  block: Uint8Array;
  start: number;
  size: number;
}

/** All sizes are multiples of it. */
const STEP_BYTES = 1024;
const BLOCK_BYTES_MAX = 1024 * 1024;

/** Places of one size. */
interface Shelf {
  free: Allocation[];
  /** How many places the next block has: more each time. */
  placesPerBlock: number;
}

export class PageMemory {
  /** By size, in steps. */
  readonly #shelves: Shelf[] = [];
  /** How many places of each block are taken. */
  readonly #taken = new Map<Uint8Array, number>();

  /** Of at least `length` bytes. Has whatever was there before. */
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
    // One free block is kept: the next page may want it.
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
