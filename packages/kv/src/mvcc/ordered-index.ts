/**
 * An index of items sorted by name. It is a sorted array split into chunks, so an insertion shifts
 * at most one chunk and a lookup takes two binary searches.
 */
import { knob } from "@raftarium/knobs";
import { assert } from "@raftarium/raft/assert";
import { partitionPoint } from "./binary-search.ts";

export interface HasName {
  readonly name: string;
}

const CHUNK_LENGTH_MAX = knob("orderedIndex.chunkLengthMax", 512, [2, 8]);

export class OrderedIndex<Item extends HasName> {
  /** Invariant: no chunk is empty, and all names in a chunk sort before those in the next chunk. */
  #chunks: Item[][] = [];
  #length = 0;
  /**
   * The result of the last lookup, cached because a write usually follows a lookup of the same key.
   */
  #lastFound: Item | undefined;

  get length(): number {
    return this.#length;
  }

  find(name: string): Item | undefined {
    if (this.#lastFound?.name === name) return this.#lastFound;
    const chunk = this.#chunks[this.#chunkOf(name)];
    const item = chunk?.[lowerBound(chunk, name)];
    this.#lastFound = item?.name === name ? item : undefined;
    return this.#lastFound;
  }

  /** Inserts an item whose name is not yet in the index. */
  insert(item: Item): void {
    this.#length += 1;
    if (this.#chunks.length === 0) {
      this.#chunks.push([item]);
      return;
    }
    const at = Math.max(0, this.#chunkOf(item.name));
    const chunk = this.#chunks[at] as Item[];
    const within = lowerBound(chunk, item.name);
    assert(chunk[within]?.name !== item.name, "cannot insert a name that is already in the index");
    chunk.splice(within, 0, item);
    if (chunk.length <= CHUNK_LENGTH_MAX.value) return;
    // For ascending inserts, split at the end so that chunks stay full rather than half full.
    const ascending = at === this.#chunks.length - 1 && chunk.at(-1) === item;
    const kept = ascending ? CHUNK_LENGTH_MAX.value : CHUNK_LENGTH_MAX.value / 2;
    this.#chunks.splice(at + 1, 0, chunk.splice(kept));
  }

  /** Removes an item, which must be in the index. */
  remove(name: string): void {
    const at = this.#chunkOf(name);
    const chunk = this.#chunks[at] as Item[];
    const within = lowerBound(chunk, name);
    assert(chunk[within]?.name === name, "cannot remove a name that is not in the index");
    chunk.splice(within, 1);
    this.#lastFound = undefined;
    this.#length -= 1;
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  /**
   * Visits the items in [start, end) in order until `visit` returns false. A null `end` means no
   * upper bound. The index must not change during the scan.
   */
  scan(start: string, end: string | null, visit: (item: Item) => boolean): void {
    let at = Math.max(0, this.#chunkOf(start));
    let chunk = this.#chunks[at];
    if (chunk === undefined) return;
    let within = lowerBound(chunk, start);
    while (chunk !== undefined) {
      for (; within < chunk.length; within += 1) {
        const item = chunk[within] as Item;
        if (end !== null && item.name >= end) return;
        if (!visit(item)) return;
      }
      at += 1;
      chunk = this.#chunks[at];
      within = 0;
    }
  }

  /**
   * Returns the index of the last chunk whose first name is at most `name`, or -1 if there is none.
   */
  #chunkOf(name: string): number {
    return partitionPoint(this.#chunks, (chunk) => (chunk[0] as Item).name <= name) - 1;
  }
}

/** Returns the first position whose name is at least `name`. */
function lowerBound(chunk: readonly HasName[], name: string): number {
  return partitionPoint(chunk, (item) => item.name < name);
}
