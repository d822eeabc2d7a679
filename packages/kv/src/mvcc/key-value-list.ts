/**
 * A compact list of key-value pairs for a response. A million objects would cost seconds of garbage
 * collection, so small pairs (nearly all of them) are encoded into a few blocks:
 *
 *     key  value  create revision  mod revision  version
 */
import { ByteReader, ByteWriter, compareBytes } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import { WORK_UNITS_PER_READ, sortIndexes, type WorkBudget, type Steps } from "../steps.ts";
import type { KeyValue, SortTarget } from "../types.ts";

const BLOCK_BYTES = knob("kvList.blockBytes", 64 * 1024, [4020, 4500]);
/** Upper bound on the encoded size of one pair. */
const ENTRY_BYTES_MAX = 4000;
/** A response with at most this many pairs gets a plain array instead of a lazy one. */
const EAGER_LENGTH_MAX = knob("kvList.eagerLengthMax", 1024, [1, 4]);

/** The length of each inner array of `#positions`. */
const POSITIONS_PER_ARRAY = knob("kvList.positionsPerArray", 4096, [2, 16]);

export class KeyValueList implements Iterable<KeyValue> {
  /**
   * The position of each pair in the blocks. A negative position `p` refers to `#large[-p - 1]`.
   */
  readonly #positions: number[][] = [];
  readonly #blocks: ByteWriter[] = [];
  /** Large or leased pairs, kept as references to the objects that the store already has. */
  readonly #large: KeyValue[] = [];
  length = 0;
  /** The total size of the keys and values. */
  byteCount = 0;

  /** Appends a pair. It is copied if it is small or borrowed (see `PairVisitor`). */
  readonly add = (kv: KeyValue, isBorrowed: boolean): void => {
    const { key, value, createRevision, modRevision, version, lease } = kv;
    this.byteCount += key.length + value.length;
    const isLarge = key.length + value.length > ENTRY_BYTES_MAX / 2;
    // A pair with a lease is never packed, so it is never borrowed.
    if ((isLarge && !isBorrowed) || lease !== undefined) {
      this.#addPosition(-this.#large.push(kv));
      return;
    }
    let block = this.#blocks.at(-1);
    if (block === undefined || block.length > BLOCK_BYTES.value - ENTRY_BYTES_MAX) {
      block = new ByteWriter(this.#blocks.length === 0 ? undefined : BLOCK_BYTES.value);
      this.#blocks.push(block);
    }
    this.#addPosition((this.#blocks.length - 1) * BLOCK_BYTES.value + block.length);
    block.bytes(key).bytes(value).varint(createRevision).varint(modRevision).varint(version);
  };

  /** Returns the pair at `index`. Its arrays may be views of a block, and they stay valid. */
  at(index: number): KeyValue {
    const position = this.#positionOf(index);
    if (position < 0) return this.#large[-position - 1]!;
    const reader = this.#readerAt(position);
    return {
      key: reader.bytes(),
      value: reader.bytes(),
      createRevision: reader.varint(),
      modRevision: reader.varint(),
      version: reader.varint(),
    };
  }

  list(): KeyValue[] {
    const all: KeyValue[] = [];
    for (let index = 0; index < this.length; index += 1) all.push(this.at(index));
    return all;
  }

  *[Symbol.iterator](): Iterator<KeyValue> {
    for (let index = 0; index < this.length; index += 1) yield this.at(index);
  }

  /**
   * Returns the indexes of the first `limit` pairs in sorted order. Ties stay in key order, which
   * is the insertion order.
   */
  *sortedIndexes(
    limit: number,
    target: SortTarget,
    direction: 1 | -1,
    budget: WorkBudget,
  ): Steps<Uint32Array> {
    const ranks = new Float64Array(this.length);
    if (target !== "key") {
      for (let index = 0; index < this.length; index += 1) {
        ranks[index] = rankOf(this.at(index), target);
        budget.spend(WORK_UNITS_PER_READ);
        if (budget.isDue) yield* budget.rest();
      }
    }
    const compare = (left: number, right: number): number => {
      if (target === "key") return direction * (left - right);
      const difference = ranks[left]! - ranks[right]!;
      if (difference !== 0 || target !== "value") return direction * difference;
      return direction * compareBytes(this.#valueOf(left), this.#valueOf(right));
    };
    return (yield* sortIndexes(this.length, compare, budget)).subarray(0, limit);
  }

  /**
   * Sorts the pairs, keeps the first `limit` of them, and returns those as a new list in key order.
   */
  *first(
    limit: number,
    target: SortTarget,
    direction: 1 | -1,
    budget: WorkBudget,
  ): Steps<KeyValueList> {
    const kept = new KeyValueList();
    const numbers = yield* this.sortedIndexes(limit, target, direction, budget);
    for (const number of numbers.toSorted()) kept.add(this.at(number), false);
    return kept;
  }

  #valueOf(index: number): Uint8Array {
    const position = this.#positionOf(index);
    if (position < 0) return this.#large[-position - 1]!.value;
    const reader = this.#readerAt(position);
    reader.skipBytes();
    return reader.bytes();
  }

  #positionOf(index: number): number {
    return this.#positions[Math.floor(index / POSITIONS_PER_ARRAY.value)]![
      index % POSITIONS_PER_ARRAY.value
    ]!;
  }

  #addPosition(position: number): void {
    if (this.length % POSITIONS_PER_ARRAY.value === 0) this.#positions.push([]);
    this.#positions.at(-1)!.push(position);
    this.length += 1;
  }

  #readerAt(position: number): ByteReader {
    const block = this.#blocks[Math.floor(position / BLOCK_BYTES.value)]!;
    return new ByteReader(block.view(), position % BLOCK_BYTES.value);
  }
}

const RANK_BYTES = 6;

/**
 * Returns a numeric sort key. Values with the same first `RANK_BYTES` bytes tie and need a full
 * comparison.
 */
function rankOf(kv: KeyValue, target: Exclude<SortTarget, "key">): number {
  switch (target) {
    case "version":
      return kv.version;
    case "create":
      return kv.createRevision;
    case "mod":
      return kv.modRevision;
    case "value": {
      let rank = 0;
      for (let at = 0; at < RANK_BYTES; at += 1) rank = rank * 0x100 + (kv.value[at] ?? 0);
      return rank;
    }
  }
}

/**
 * Adds the pairs to a response as the property `name`: a plain array if there are few, and a lazy
 * getter otherwise.
 */
export function withKeyValueList<Response extends object, Name extends string>(
  response: Response,
  name: Name,
  found: KeyValueList,
): Response & { readonly [name in Name]: readonly KeyValue[] } {
  // Fast path for short responses, because defining a property takes longer than finding a key.
  if (found.length <= EAGER_LENGTH_MAX.value) {
    (response as Record<string, unknown>)[name] = found.list();
    return response as never;
  }
  const list = {
    [name]: { get: () => found.list(), enumerable: true },
    // Not enumerable, so that packed and plain responses compare and print the same.
    packed: { value: found },
  };
  return Object.defineProperties(response, list as PropertyDescriptorMap) as never;
}
