/**
 * The keys and values of an answer. As objects, a million of them would keep the collector busy for
 * seconds; so the small ones, which are nearly all, lie in a few blocks as bytes:
 *
 *     key  value  create revision  mod revision  version
 */
import { ByteReader, ByteWriter, compareBytes } from "@raftarium/bytes";
import { SETTLED_BYTES_MAX } from "./packed-keys.ts";
import { READ_WORK, orderOf, type Pace, type Steps } from "../steps.ts";
import type { KeyValue, SortTarget } from "../types.ts";

const BLOCK_BYTES = 64 * 1024;
/** More than one entry has. */
const ENTRY_BYTES_MAX = 2 * SETTLED_BYTES_MAX;
/** So many are given as an array that is made at once. */
const LISTED_MAX = 1024;

/** Places in one list. */
const PLACES = 4096;

export class KeyValues implements Iterable<KeyValue> {
  /** Where in the blocks each begins; below 0: -1 - its place in `#large`. In lists of `PLACES`. */
  readonly #places: number[][] = [];
  readonly #blocks: ByteWriter[] = [];
  /** The store's own objects, which are there anyway. */
  readonly #large: KeyValue[] = [];
  length = 0;
  /** Of keys and values. */
  byteCount = 0;

  /** Small ones are copied: their arrays may be views. */
  readonly add = (kv: KeyValue): void => {
    const { key, value, createRevision, modRevision, version, lease } = kv;
    this.byteCount += key.length + value.length;
    if (key.length + value.length > SETTLED_BYTES_MAX || lease !== undefined) {
      this.#addPlace(-this.#large.push(kv));
      return;
    }
    let block = this.#blocks.at(-1);
    if (block === undefined || block.length > BLOCK_BYTES - ENTRY_BYTES_MAX) {
      block = new ByteWriter(this.#blocks.length === 0 ? undefined : BLOCK_BYTES);
      this.#blocks.push(block);
    }
    this.#addPlace((this.#blocks.length - 1) * BLOCK_BYTES + block.length);
    block.bytes(key).bytes(value).varint(createRevision).varint(modRevision).varint(version);
  };

  /** Its arrays may be views of a block, which stays as it is. */
  at(index: number): KeyValue {
    const place = this.#placeOf(index);
    if (place < 0) return this.#large[-place - 1]!;
    const reader = this.#readerAt(place);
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
   * Which the first `limit` are in this order. What compares equal stays in the order of keys, in which
   * they were added.
   */
  *order(limit: number, target: SortTarget, direction: 1 | -1, pace: Pace): Steps<Uint32Array> {
    const ranks = new Float64Array(this.length);
    if (target !== "key") {
      for (let index = 0; index < this.length; index += 1) {
        ranks[index] = rankOf(this.at(index), target);
        pace.spend(READ_WORK);
        if (pace.isDue) yield* pace.rest();
      }
    }
    const compare = (left: number, right: number): number => {
      if (target === "key") return direction * (left - right);
      const difference = ranks[left]! - ranks[right]!;
      if (difference !== 0 || target !== "value") return direction * difference;
      return direction * compareBytes(this.#valueOf(left), this.#valueOf(right));
    };
    return (yield* orderOf(this.length, compare, pace)).subarray(0, limit);
  }

  /** The same ones, in the order of keys. */
  *first(limit: number, target: SortTarget, direction: 1 | -1, pace: Pace): Steps<KeyValues> {
    const kept = new KeyValues();
    const numbers = yield* this.order(limit, target, direction, pace);
    for (const number of numbers.toSorted()) kept.add(this.at(number));
    return kept;
  }

  #valueOf(index: number): Uint8Array {
    const place = this.#placeOf(index);
    if (place < 0) return this.#large[-place - 1]!.value;
    const reader = this.#readerAt(place);
    reader.skipBytes();
    return reader.bytes();
  }

  #placeOf(index: number): number {
    return this.#places[Math.floor(index / PLACES)]![index % PLACES]!;
  }

  #addPlace(place: number): void {
    if (this.length % PLACES === 0) this.#places.push([]);
    this.#places.at(-1)!.push(place);
    this.length += 1;
  }

  #readerAt(place: number): ByteReader {
    const block = this.#blocks[Math.floor(place / BLOCK_BYTES)]!;
    return new ByteReader(block.view(), place % BLOCK_BYTES);
  }
}

const RANK_BYTES = 6;

/** Orders them, but for values that begin alike. */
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

/** Adds them to an answer: as an array, or as one that is made only for those who ask for it. */
export function withList<Answer extends object, Name extends string>(
  answer: Answer,
  name: Name,
  found: KeyValues,
): Answer & { readonly [name in Name]: readonly KeyValue[] } {
  // Most answers are short, and to define a property takes longer than to find a key.
  if (found.length <= LISTED_MAX) {
    (answer as Record<string, unknown>)[name] = found.list();
    return answer as never;
  }
  const list = {
    [name]: { get: () => found.list(), enumerable: true },
    // Not counted among its fields: answers compare and print alike.
    packed: { value: found },
  };
  return Object.defineProperties(answer, list as PropertyDescriptorMap) as never;
}
