/**
 * The content of a MemoryDisk file, both as the process sees it and as it would survive a power
 * loss.
 */

const SECTOR_BYTES = 512;
/** Up to this size, copying in a loop is faster than creating the view that `set` needs. */
const LOOP_BYTES_MAX = 128;
/**
 * The maximum number of bytes of memory allocated up front on the first write to a preallocated
 * file.
 */
const INITIAL_BYTES_MAX = 4096;

/** Returns a random integer from `min` to `max`, inclusive. */
export interface Rng {
  integer(min: number, max: number): number;
}

/** A write that has not been synced yet. */
export interface PendingWrite {
  readonly kind: "write";
  readonly position: number;
  readonly length: number;
  /**
   * A copy of the written bytes, or null as long as they can still be read from the file's visible
   * content.
   */
  bytes: Uint8Array | null;
}

/** A change to a file that has not been synced yet. */
export type PendingChange = PendingWrite | { readonly kind: "size"; readonly size: number };

/** A file's content. If `size` exceeds the length of `bytes`, the rest reads as zeros. */
interface Content {
  /** The backing buffer, which holds only zeros beyond `size`. */
  bytes: Uint8Array;
  size: number;
}

const EMPTY = new Uint8Array(0);

export class Inode {
  readonly #visible: Content;
  /** The content after a power loss in which no pending change survives. */
  readonly #durable: Content;
  #pending: PendingChange[] = [];
  /**
   * The number of writes whose fsync failed. They remain visible, but no later fsync makes them
   * durable.
   */
  #dropped = 0;
  /** An upper bound on the end offsets of the pending writes. */
  #pendingEnd = 0;

  /**
   * Creates a file with durable content `bytes`, padded with zeros to `size`. Takes ownership of
   * `bytes`.
   */
  constructor(bytes: Uint8Array = EMPTY, size: number = bytes.length) {
    this.#visible = { bytes, size };
    this.#durable = { bytes: bytes.slice(), size };
  }

  get size(): number {
    return this.#visible.size;
  }

  get pending(): readonly PendingChange[] {
    return this.#pending;
  }

  /** The number of changes that a power loss could lose. */
  get unsyncedCount(): number {
    return this.#pending.length + this.#dropped;
  }

  /**
   * Returns a copy of the visible content from `start` to `end` (exclusive), limited to the file
   * size.
   */
  read(start = 0, end = this.size): Uint8Array {
    return copyOf(this.#visible, start, Math.max(start, Math.min(end, this.size)));
  }

  /** Returns a copy of the content that is certain to survive a power loss. */
  readDurable(): Uint8Array {
    return copyOf(this.#durable, 0, this.#durable.size);
  }

  /**
   * Returns the visible and the durable content, usually without copying. The caller must not
   * retain the arrays.
   */
  views(bytesMax: number): { readonly seen: Uint8Array; readonly durable: Uint8Array } {
    return { seen: viewOf(this.#visible, bytesMax), durable: viewOf(this.#durable, bytesMax) };
  }

  write(buffers: readonly Uint8Array[], position: number): PendingWrite {
    let end = position;
    for (const buffer of buffers) end += buffer.length;
    this.#detach(position, end);
    const visible = this.#visible;
    grow(visible, end);
    let at = position;
    for (const buffer of buffers) {
      visible.bytes.set(buffer, at);
      at += buffer.length;
    }
    const length = end - position;
    const written: PendingWrite = { kind: "write", position, length, bytes: null };
    this.#pending.push(written);
    this.#pendingEnd = Math.max(this.#pendingEnd, end);
    return written;
  }

  resize(size: number): void {
    this.#detach(size, this.#pendingEnd);
    resize(this.#visible, size);
    this.#pending.push({ kind: "size", size });
  }

  /** Completes an fsync by making the pending changes in `covered` durable. */
  flush(covered: readonly PendingChange[]): void {
    const pending = this.#pending;
    const flushed = pending.filter((change) => covered.includes(change));
    for (const change of flushed) this.#applyDurably(change);
    // Fast path: an fsync nearly always covers all pending changes.
    this.#pending = flushed.length === pending.length ? [] : withoutFlushed(pending, flushed);
    if (this.#pending.length === 0) this.#pendingEnd = 0;
  }

  /**
   * Handles a failed fsync of the changes in `covered`. As on Linux, their pages are marked clean:
   * they can still be read, but a later fsync succeeds without writing them.
   */
  drop(covered: readonly PendingChange[]): void {
    const dropped = new Set(covered.filter(({ kind }) => kind === "write"));
    this.#pending = this.#pending.filter((change) => !dropped.has(change));
    this.#dropped += dropped.size;
  }

  /**
   * Simulates a power loss by deciding, sector by sector, which pending changes reached the disk.
   */
  crash(rng: Rng): void {
    for (const change of this.#pending) {
      const parts = change.kind === "size" ? [change] : sectorsOf(change);
      for (const part of parts) if (rng.integer(0, 1) === 1) this.#applyDurably(part);
    }
    copyInto(this.#visible, this.#durable);
    this.#pending = [];
    this.#dropped = 0;
    this.#pendingEnd = 0;
  }

  /** Flips a bit in both the visible and the durable content. */
  flipBit(byte: number, mask: number): void {
    for (const content of [this.#visible, this.#durable]) {
      if (byte >= content.size) continue;
      grow(content, byte + 1);
      content.bytes[byte] = content.bytes[byte]! ^ mask;
    }
  }

  /** Returns a copy of the inode, including its pending changes. */
  clone(): Inode {
    this.#detach(0, this.#pendingEnd);
    const copy = new Inode();
    copyInto(copy.#visible, this.#visible);
    copyInto(copy.#durable, this.#durable);
    copy.#pending = [...this.#pending];
    copy.#pendingEnd = this.#pendingEnd;
    copy.#dropped = this.#dropped;
    return copy;
  }

  /**
   * Called before a range of the visible content is overwritten. Each pending write that overlaps
   * the range gets a private copy of its bytes.
   */
  #detach(start: number, end: number): void {
    if (start >= this.#pendingEnd) return;
    for (const change of this.#pending) {
      if (change.kind === "size" || change.bytes !== null) continue;
      const { position, length } = change;
      if (position >= end || position + length <= start) continue;
      change.bytes = this.#visible.bytes.slice(position, position + length);
    }
  }

  #applyDurably(change: PendingChange): void {
    const durable = this.#durable;
    if (change.kind === "size") {
      resize(durable, change.size);
      return;
    }
    const { position, length, bytes } = change;
    grow(durable, position + length);
    if (bytes === null) copyBytes(durable.bytes, position, this.#visible.bytes, position, length);
    else durable.bytes.set(bytes, position);
  }
}

function copyOf({ bytes }: Content, start: number, end: number): Uint8Array {
  if (end <= bytes.length) return bytes.slice(start, end);
  const copy = new Uint8Array(end - start);
  if (start < bytes.length) copy.set(bytes.subarray(start));
  return copy;
}

function viewOf(content: Content, bytesMax: number): Uint8Array {
  const { bytes } = content;
  const size = Math.min(content.size, bytesMax);
  return size <= bytes.length ? bytes.subarray(0, size) : copyOf(content, 0, size);
}

/** Grows the content, and its backing buffer, to at least `end` bytes. */
function grow(content: Content, end: number): void {
  const { bytes, size } = content;
  if (end > bytes.length) {
    // Allocate extra memory, because more writes are likely to follow.
    const first = Math.min(size, INITIAL_BYTES_MAX);
    content.bytes = new Uint8Array(Math.max(end, first, bytes.length * 2));
    content.bytes.set(bytes);
  }
  if (end > size) content.size = end;
}

function resize(content: Content, size: number): void {
  if (size < content.size) content.bytes.fill(0, size, content.size);
  content.size = size;
}

/** Copies `source` into `target`, reusing the target's buffer if it is large enough. */
function copyInto(target: Content, source: Content): void {
  if (source.bytes.length > target.bytes.length) target.bytes = source.bytes.slice();
  else {
    target.bytes.set(source.bytes);
    target.bytes.fill(0, source.bytes.length);
  }
  target.size = source.size;
}

function copyBytes(
  target: Uint8Array,
  to: number,
  source: Uint8Array,
  from: number,
  length: number,
): void {
  if (length > LOOP_BYTES_MAX) target.set(source.subarray(from, from + length), to);
  else for (let at = 0; at < length; at += 1) target[to + at] = source[from + at]!;
}

/** Splits a write at sector boundaries. A sector is the unit that a disk writes atomically. */
function sectorsOf(write: PendingWrite): PendingWrite[] {
  const sectors: PendingWrite[] = [];
  for (let at = 0; at < write.length;) {
    const sectorRemaining = SECTOR_BYTES - ((write.position + at) % SECTOR_BYTES);
    const length = Math.min(sectorRemaining, write.length - at);
    sectors.push(partOf(write, at, at + length));
    at += length;
  }
  return sectors;
}

function partOf({ position, bytes }: PendingWrite, from: number, to: number): PendingWrite {
  const part = bytes === null ? null : bytes.subarray(from, to);
  return { kind: "write", position: position + from, length: to - from, bytes: part };
}

/**
 * Returns the changes that remain pending once the changes in `covered` are durable. Older pending
 * writes are trimmed so that they cannot later overwrite a newer, flushed write.
 */
function withoutFlushed(
  pending: readonly PendingChange[],
  covered: readonly PendingChange[],
): PendingChange[] {
  let left: PendingChange[] = [];
  for (const change of pending) {
    if (!covered.includes(change)) left.push(change);
    else if (change.kind === "write") left = left.flatMap((older) => outside(older, change));
  }
  return left;
}

function outside(older: PendingChange, newer: PendingWrite): PendingChange[] {
  if (older.kind !== "write") return [older];
  const { position, length } = older;
  const from = Math.max(newer.position - position, 0);
  const to = Math.min(newer.position + newer.length - position, length);
  if (from >= to) return [older];
  if (from === 0 && to === length) return [];
  return [partOf(older, 0, from), partOf(older, to, length)].filter((rest) => rest.length > 0);
}
