/** Decodes the binary values that `ByteWriter` encodes. */
import { ON_HEAP_BYTES_MAX } from "./byte-writer.ts";
import { getU32, getU64 } from "./numbers.ts";
import { decodedText, EMPTY } from "./text.ts";

/**
 * A sequential binary reader that never throws: missing or invalid input reads as zero and sets
 * `failed`. Byte strings are returned as views of the input. They are copied only if the caller
 * keeps them, or if they are so short that a copy is cheaper.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at: number;
  failed = false;

  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  get position(): number {
    return this.#at;
  }

  get remaining(): number {
    return this.#end - this.#at;
  }

  /** Moves to a position and clears `failed`. */
  goTo(position: number): void {
    this.#at = position;
    this.failed = false;
  }

  fail(): void {
    this.failed = true;
    this.#at = this.#end;
  }

  byte(): number {
    if (this.#at >= this.#end) {
      this.fail();
      return 0;
    }
    const value = this.#bytes[this.#at] as number;
    this.#at += 1;
    return value;
  }

  /** Reads a boolean, encoded as one byte that is 0 or 1. */
  flag(): boolean {
    const value = this.byte();
    if (value > 1) this.fail();
    return value === 1;
  }

  u32(): number {
    const at = this.#skip(4);
    return at < 0 ? 0 : getU32(this.#bytes, at);
  }

  u64(): number {
    const at = this.#skip(8);
    const value = at < 0 ? 0 : getU64(this.#bytes, at);
    if (!Number.isNaN(value)) return value;
    this.fail();
    return 0;
  }

  varint(): number {
    let value = this.byte();
    if (value < 0x80) return value;
    value -= 0x80;
    let scale = 0x80;
    for (let count = 1; count < 8; count += 1) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        // Accept only the shortest encoding, so that equal values always have equal bytes.
        if (value > Number.MAX_SAFE_INTEGER || byte === 0) break;
        return value;
      }
      scale *= 0x80;
    }
    this.fail();
    return 0;
  }

  double(): number {
    const at = this.#skip(8);
    if (at < 0) return 0;
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + at, 8).getFloat64(0);
  }

  /** Skips a length-prefixed byte string and returns its length. */
  skipBytes(): number {
    const length = this.varint();
    this.#skip(length);
    return length;
  }

  bytes(isKept = false): Uint8Array {
    const length = this.skipBytes();
    if (this.failed || length === 0) return EMPTY;
    const start = this.#at - length;
    return isKept || length <= ON_HEAP_BYTES_MAX
      ? this.#bytes.slice(start, this.#at)
      : this.#bytes.subarray(start, this.#at);
  }

  /** Returns a copy of the next `length` bytes. */
  raw(length: number): Uint8Array {
    const at = this.#skip(length);
    return at < 0 ? EMPTY : this.#bytes.slice(at, at + length);
  }

  text(): string {
    return decodedText(this.raw(this.u32()));
  }

  /** Reads an item count, and fails if the remaining input has less than one byte per item. */
  count(): number {
    const value = this.varint();
    if (value <= this.remaining) return value;
    this.fail();
    return 0;
  }

  /** Reads `count` items, stopping early if the reader fails. */
  list<Item>(count: number, read: () => Item): Item[] {
    const items: Item[] = [];
    for (let left = count; left > 0 && !this.failed; left -= 1) items.push(read());
    return items;
  }

  /** Advances by `count` bytes and returns their offset, or -1 if the input is too short. */
  #skip(count: number): number {
    if (count > this.remaining) {
      this.fail();
      return -1;
    }
    const at = this.#at;
    this.#at += count;
    return at;
  }
}
