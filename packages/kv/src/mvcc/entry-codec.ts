/**
 * The binary encoding of a key and its versions, used in snapshots and in the pages of `packed-keys.ts`:
 *
 *     1  key  (versions, oldest first: kind  mod revision  order [create revision  version  value [lease]]) 0
 */
import { ByteReader, nameOf, type ByteWriter } from "@raftarium/bytes";
import type { KeyValue } from "../types.ts";
import type { VersionFields } from "./version.ts";

/** Writes a lease id as eight bytes. */
export function writeLeaseId(writer: ByteWriter, id: bigint): void {
  writer.u32(Number(BigInt.asUintN(32, id >> 32n))).u32(Number(BigInt.asUintN(32, id)));
}

export function readLeaseId(reader: ByteReader): bigint {
  return BigInt.asIntN(64, (BigInt(reader.u32()) << 32n) | BigInt(reader.u32()));
}

export const ENTRY_TAG = 1;
export const END_TAG = 0;
const PUT = 1;
const DELETION = 2;
const LEASED_PUT = 3;

/** Writes a key and its versions, which must be given newest first. */
export function writeEntry(
  writer: ByteWriter,
  key: Uint8Array,
  versions: readonly VersionFields[],
): void {
  writer.byte(ENTRY_TAG).bytes(key);
  for (let at = versions.length - 1; at >= 0; at -= 1) writeVersion(writer, versions[at]!);
  writer.byte(END_TAG);
}

export function writeVersion(writer: ByteWriter, fields: VersionFields): void {
  const { value, lease } = fields;
  writeVersionHead(writer, fields);
  if (value !== null) writer.raw(value);
  if (lease !== undefined) writeLeaseId(writer, lease);
}

/** Writes the part of a version that precedes the bytes of its value. */
export function writeVersionHead(writer: ByteWriter, fields: VersionFields): void {
  const { value, modRevision, order, createRevision, version, lease } = fields;
  writer
    .byte(value === null ? DELETION : lease === undefined ? PUT : LEASED_PUT)
    .varint(modRevision)
    .varint(order);
  if (value !== null) writer.varint(createRevision).varint(version).varint(value.length);
}

/** Writes a copy of an encoded entry with one more version appended. */
export function writeEntryWithVersion(
  writer: ByteWriter,
  entry: Uint8Array,
  fields: VersionFields,
): void {
  writer.raw(entry.subarray(0, -1));
  writeVersion(writer, fields);
  writer.byte(END_TAG);
}

/**
 * Reads the next version, whose value may be a view unless `isKept` is true. Returns null at the end
 * of the entry, or the kind byte if it is invalid.
 */
export function readVersion(reader: ByteReader, isKept = false): VersionFields | number | null {
  const kind = reader.byte();
  if (kind === END_TAG) return null;
  if (kind !== PUT && kind !== DELETION && kind !== LEASED_PUT) return kind;
  const modRevision = reader.varint();
  const order = reader.varint();
  if (kind === DELETION) {
    return { value: null, createRevision: 0, modRevision, version: 0, order, lease: undefined };
  }
  const createRevision = reader.varint();
  const version = reader.varint();
  const value = reader.bytes(isKept);
  const lease = kind === LEASED_PUT ? readLeaseId(reader) : undefined;
  return { value, createRevision, modRevision, version, order, lease };
}

/** Returns true if the encoded version at `start` is a tombstone. */
export function isTombstoneAt(bytes: Uint8Array, start: number): boolean {
  return bytes[start] === DELETION;
}

/**
 * The fields that distinguish one tombstone from another. All other version fields are constant.
 */
export interface TombstoneFields {
  readonly revision: number;
  readonly order: number;
}

export function tombstoneOf({ revision: modRevision, order }: TombstoneFields): VersionFields {
  return { value: null, createRevision: 0, modRevision, version: 0, order, lease: undefined };
}

/**
 * A cursor over the versions of an encoded entry, oldest first, that allocates no object per
 * version. The entry must have no lease.
 */
export class VersionReader {
  /** The whole encoded entry. */
  readonly entry: Uint8Array;
  readonly #reader: ByteReader;
  readonly keyLength: number;
  /** The number of versions read so far, including the current one. */
  count = 0;
  /** The offset at which the current version starts. */
  start: number;
  isDeletion = false;
  modRevision = 0;
  order = 0;
  createRevision = 0;
  version = 0;
  valueLength = 0;
  /** The total size of the values read so far. */
  valueBytes = 0;
  /** The offset of the current value's length prefix. */
  #valueStart = 0;

  constructor(entry: Uint8Array) {
    this.entry = entry;
    this.#reader = new ByteReader(entry, 1);
    this.keyLength = this.#reader.skipBytes();
    this.start = this.#reader.position;
  }

  /** The offset at which the current version ends. */
  get end(): number {
    return this.#reader.position;
  }

  /** The mod revision of the next version, or Infinity if there is none. */
  get nextRevision(): number {
    const at = this.end;
    if (this.#reader.byte() === END_TAG) {
      this.#reader.goTo(at);
      return Infinity;
    }
    const revision = this.#reader.varint();
    this.#reader.goTo(at);
    return revision;
  }

  /** Advances to the next version. Returns false if there is none. */
  next(): boolean {
    const reader = this.#reader;
    if (this.entry[reader.position] === END_TAG) return false;
    this.start = reader.position;
    this.isDeletion = reader.byte() === DELETION;
    this.modRevision = reader.varint();
    this.order = reader.varint();
    this.createRevision = this.isDeletion ? 0 : reader.varint();
    this.version = this.isDeletion ? 0 : reader.varint();
    this.#valueStart = reader.position;
    this.valueLength = this.isDeletion ? 0 : reader.skipBytes();
    this.count += 1;
    this.valueBytes += this.valueLength;
    return true;
  }

  /** Returns the current version. Its arrays may be views and must be used immediately. */
  read(): KeyValue {
    const { createRevision, modRevision, version } = this;
    const reader = new ByteReader(this.entry, 1);
    const key = reader.bytes();
    reader.goTo(this.#valueStart);
    return { key, value: reader.bytes(), createRevision, modRevision, version };
  }
}

/** Returns a reader positioned at the newest version of an entry. */
export function newestVersionOf(entry: Uint8Array): VersionReader {
  const versions = new VersionReader(entry);
  while (versions.next());
  return versions;
}

/**
 * Returns a reader positioned at the version visible at `revision`, or null if the key did not
 * exist then.
 */
export function versionAt(entry: Uint8Array, revision: number): VersionReader | null {
  const versions = new VersionReader(entry);
  while (versions.nextRevision <= revision && versions.next());
  return versions.count === 0 || versions.isDeletion ? null : versions;
}

/** A contiguous run of versions within an encoded entry. */
export interface VersionRun {
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** The total size of the values in this run of versions. */
  readonly valueBytes: number;
  /**
   * The lowest compaction revision that would free one of these versions, or Infinity if none
   * would.
   */
  readonly dueRevision: number;
  /** A reader positioned at the last version that was examined. */
  readonly reader: VersionReader;
}

/**
 * Returns the versions that are readable up to `revision`: the one visible at the compacted
 * revision and all newer ones.
 */
export function readableVersionRun(
  entry: Uint8Array,
  compacted: number,
  revision = Infinity,
): VersionRun {
  let [start, end, count, valueBytes, dueRevision] = [0, 0, 0, 0, Infinity];
  const versions = new VersionReader(entry);
  while (versions.next() && versions.modRevision <= revision) {
    if (versions.modRevision <= compacted) {
      [count, valueBytes] = [0, 0];
      if (versions.isDeletion) continue;
    }
    if (count === 0) start = versions.start;
    // A compaction at the second version's revision frees the first version. A compaction at a
    // tombstone's revision frees the whole key.
    if (count > 0 || versions.isDeletion) dueRevision = Math.min(dueRevision, versions.modRevision);
    end = versions.end;
    count += 1;
    valueBytes += versions.valueLength;
  }
  return { start, end, count, valueBytes, dueRevision, reader: versions };
}

/** Writes an entry with only the given run of versions. */
export function writeVersionRun(
  writer: ByteWriter,
  entry: Uint8Array,
  { start, end, count }: VersionRun,
): void {
  if (count === 0) return;
  const first = new VersionReader(entry).start;
  if (start === first && end === entry.length - 1) writer.raw(entry);
  else writer.raw(entry.subarray(0, first)).raw(entry.subarray(start, end)).byte(END_TAG);
}

/**
 * Skips one encoded key and its versions. Returns false if the encoding is incomplete or a version
 * has a lease.
 */
export function skipEntry(reader: ByteReader): boolean {
  if (reader.byte() !== ENTRY_TAG) return false;
  reader.skipBytes();
  for (;;) {
    const kind = reader.byte();
    if (kind === END_TAG) return !reader.failed;
    if (kind !== PUT && kind !== DELETION) return false;
    for (let count = kind === PUT ? 4 : 2; count > 0; count -= 1) reader.varint();
    if (kind === PUT) reader.skipBytes();
  }
}

/** Returns the key of an encoded entry. The array may be a view and must be used immediately. */
export function keyOfEntry(bytes: Uint8Array): Uint8Array {
  return new ByteReader(bytes, 1).bytes();
}

/** Returns the key of an encoded entry as a name (see `nameOf`). */
export function nameOfEntry(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes, 1);
  const length = reader.skipBytes();
  return nameOf(bytes, reader.position - length, reader.position);
}

/** Decodes an entry, oldest version first. The arrays may be views unless `isKept` is true. */
export function readEntry(
  bytes: Uint8Array,
  isKept: boolean,
): { key: Uint8Array; versions: VersionFields[] } {
  const reader = new ByteReader(bytes, 1);
  const key = reader.bytes(isKept);
  const versions: VersionFields[] = [];
  for (;;) {
    const fields = readVersion(reader, isKept);
    if (fields === null || typeof fields === "number") return { key, versions };
    versions.push(fields);
  }
}

/**
 * Returns the key length of the entry at `start`. In a packed entry, this varint has at most two
 * bytes.
 */
function keyLengthAt(bytes: Uint8Array, start: number): number {
  const low = bytes[start + 1]!;
  return low < 0x80 ? low : low - 0x80 + bytes[start + 2]! * 0x80;
}

/** Returns true if the entry at `start` has the key `name`. */
export function entryHasName(bytes: Uint8Array, start: number, name: string): boolean {
  const { length } = name;
  if (keyLengthAt(bytes, start) !== length) return false;
  const at = start + (length < 0x80 ? 2 : 3);
  let left = length;
  while (left > 0 && bytes[at + left - 1] === name.charCodeAt(left - 1)) left -= 1;
  return left === 0;
}

/**
 * Compares the key of the entry at `start` with `name`. Returns a negative number, zero or a
 * positive number.
 */
export function compareEntryName(bytes: Uint8Array, start: number, name: string): number {
  const length = keyLengthAt(bytes, start);
  const at = start + (length < 0x80 ? 2 : 3);
  const shorter = Math.min(length, name.length);
  for (let offset = 0; offset < shorter; offset += 1) {
    const difference = bytes[at + offset]! - name.charCodeAt(offset);
    if (difference !== 0) return difference;
  }
  return length - name.length;
}
