/** Encodes integers, byte strings and text into a growable buffer. */
import { bytesOf } from "./text.ts";
import { putU32, putU64 } from "./numbers.ts";

/** JavaScript engines store typed arrays up to this size on the heap, without a separate buffer. */
export const ON_HEAP_BYTES_MAX = 64;

/** A byte array that grows as values are appended. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(capacity = ON_HEAP_BYTES_MAX) {
    this.#bytes = new Uint8Array(capacity);
  }

  get length(): number {
    return this.#length;
  }

  byte(value: number): this {
    const at = this.#grow(1);
    this.#bytes[at] = value;
    return this;
  }

  u32(value: number): this {
    const at = this.#grow(4);
    putU32(this.#bytes, at, value);
    return this;
  }

  /** Appends a non-negative safe integer as 8 little-endian bytes. */
  u64(value: number): this {
    const at = this.#grow(8);
    putU64(this.#bytes, at, value);
    return this;
  }

  /** Appends a non-negative safe integer as a varint: 7 bits per byte, least significant first. */
  varint(value: number): this {
    let rest = value;
    for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) this.byte((rest % 0x80) | 0x80);
    return this.byte(rest);
  }

  /** Appends a 64-bit floating-point number, big-endian. */
  double(value: number): this {
    const at = this.#grow(8);
    new DataView(this.#bytes.buffer).setFloat64(at, value);
    return this;
  }

  /** Appends bytes without a length prefix. */
  raw(value: Uint8Array): this {
    const at = this.#grow(value.length);
    this.#bytes.set(value, at);
    return this;
  }

  /** Appends bytes with a varint length prefix. */
  bytes(value: Uint8Array): this {
    return this.varint(value.length).raw(value);
  }

  /** Appends UTF-8 text with a u32 length prefix. */
  text(value: string): this {
    const encoded = bytesOf(value);
    return this.u32(encoded.length).raw(encoded);
  }

  /** Returns a view of the written bytes, which is valid until the next write. */
  view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Empties the writer and keeps its buffer for reuse. */
  clear(): void {
    this.#length = 0;
  }

  /** Returns a copy of the written bytes and empties the writer. */
  take(): Uint8Array {
    const taken = this.#bytes.slice(0, this.#length);
    this.#length = 0;
    return taken;
  }

  /** Reserves `count` bytes and returns their offset. */
  #grow(count: number): number {
    const at = this.#length;
    this.#length += count;
    if (this.#length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(this.#length, this.#bytes.length * 2));
      grown.set(this.#bytes.subarray(0, at));
      this.#bytes = grown;
    }
    return at;
  }
}
