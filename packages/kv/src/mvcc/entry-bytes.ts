/**
 * A key with its versions as bytes, in snapshots and in the pages of `settled-keys.ts`:
 *
 *     1  key  (versions, oldest first: kind  mod revision  order [create revision  version  value [lease]]) 0
 */
import { ByteReader, nameOf, type ByteWriter } from "@raftarium/bytes";
import type { KeyValue } from "../types.ts";
import { addVersion, type KeyEntry, type VersionFacts } from "./version.ts";

/** The id of a lease, in eight bytes. */
export function writeId(writer: ByteWriter, id: bigint): void {
  writer.u32(Number(BigInt.asUintN(32, id >> 32n))).u32(Number(BigInt.asUintN(32, id)));
}

export function readId(reader: ByteReader): bigint {
  return BigInt.asIntN(64, (BigInt(reader.u32()) << 32n) | BigInt(reader.u32()));
}

export const KEY = 1;
export const END = 0;
const PUT = 1;
const DELETION = 2;
const LEASED_PUT = 3;

/** `versions`: newest first. */
export function writeEntry(
  writer: ByteWriter,
  key: Uint8Array,
  versions: readonly VersionFacts[],
): void {
  writer.byte(KEY).bytes(key);
  for (let at = versions.length - 1; at >= 0; at -= 1) writeVersion(writer, versions[at]!);
  writer.byte(END);
}

export function writeVersion(writer: ByteWriter, facts: VersionFacts): void {
  const { value, modRevision, order, createRevision, version, lease } = facts;
  writer
    .byte(value === null ? DELETION : lease === undefined ? PUT : LEASED_PUT)
    .varint(modRevision)
    .varint(order);
  if (value !== null) writer.varint(createRevision).varint(version).bytes(value);
  if (lease !== undefined) writeId(writer, lease);
}

/** The same entry with one version more. */
export function writeNewer(writer: ByteWriter, entry: Uint8Array, facts: VersionFacts): void {
  writer.raw(entry.subarray(0, -1));
  writeVersion(writer, facts);
  writer.byte(END);
}

/** The next version, with a value of its own; null: there is none; a number: no kind of version. */
export function readVersion(reader: ByteReader): VersionFacts | number | null {
  const kind = reader.byte();
  if (kind === END) return null;
  if (kind !== PUT && kind !== DELETION && kind !== LEASED_PUT) return kind;
  const modRevision = reader.varint();
  const order = reader.varint();
  if (kind === DELETION) {
    return { value: null, createRevision: 0, modRevision, version: 0, order, lease: undefined };
  }
  const createRevision = reader.varint();
  const version = reader.varint();
  const value = reader.bytes(true);
  const lease = kind === LEASED_PUT ? readId(reader) : undefined;
  return { value, createRevision, modRevision, version, order, lease };
}

/** What deletes a key. Versions have the rest of it in common. */
export interface Deletion {
  readonly revision: number;
  readonly order: number;
}

export function factsOfDeletion({ revision: modRevision, order }: Deletion): VersionFacts {
  return { value: null, createRevision: 0, modRevision, version: 0, order, lease: undefined };
}

/** Goes through the versions of an entry without a lease, oldest first, and makes no objects of them. */
export class VersionReader {
  /** With all versions. */
  readonly entry: Uint8Array;
  readonly #reader: ByteReader;
  readonly keyLength: number;
  /** How many it has passed, the present one included. */
  count = 0;
  /** Where the present one begins. */
  start: number;
  isDeletion = false;
  modRevision = 0;
  order = 0;
  createRevision = 0;
  version = 0;
  valueLength = 0;
  /** Of all that it has passed. */
  valueBytes = 0;
  /** Of its length. */
  #valueStart = 0;

  constructor(entry: Uint8Array) {
    this.entry = entry;
    this.#reader = new ByteReader(entry, 1);
    this.keyLength = this.#reader.skipBytes();
    this.start = this.#reader.position;
  }

  /** Where the present one ends. */
  get end(): number {
    return this.#reader.position;
  }

  /** Of the next one; Infinity: there is none. */
  get nextRevision(): number {
    const at = this.end;
    if (this.#reader.byte() === END) {
      this.#reader.goTo(at);
      return Infinity;
    }
    const revision = this.#reader.varint();
    this.#reader.goTo(at);
    return revision;
  }

  /** False: there is no other. */
  next(): boolean {
    const reader = this.#reader;
    if (this.entry[reader.position] === END) return false;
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

  /** The present version, to be read at once: its arrays may be views. */
  read(): KeyValue {
    const { createRevision, modRevision, version } = this;
    const reader = new ByteReader(this.entry, 1);
    const key = reader.bytes();
    reader.goTo(this.#valueStart);
    return { key, value: reader.bytes(), createRevision, modRevision, version };
  }
}

/** At the newest version. */
export function newestOf(entry: Uint8Array): VersionReader {
  const versions = new VersionReader(entry);
  while (versions.next());
  return versions;
}

/** At the version that a reader at a revision sees; null: the key did not live. */
export function versionAt(entry: Uint8Array, revision: number): VersionReader | null {
  const versions = new VersionReader(entry);
  while (versions.nextRevision <= revision && versions.next());
  return versions.count === 0 || versions.isDeletion ? null : versions;
}

/** Versions of an entry, which follow each other. */
export interface Part {
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** Of their values. */
  readonly valueBytes: number;
  /** The next compaction that lets some of it go. Infinity: none. */
  readonly dueRevision: number;
  /** At the last version that was looked at. */
  readonly passed: VersionReader;
}

/**
 * What somebody may read up to a revision: what is newer than the compacted revision, and what was there
 * at that one.
 */
export function readablePart(entry: Uint8Array, compacted: number, revision = Infinity): Part {
  let [start, end, count, valueBytes, dueRevision] = [0, 0, 0, 0, Infinity];
  const versions = new VersionReader(entry);
  while (versions.next() && versions.modRevision <= revision) {
    if (versions.modRevision <= compacted) {
      [count, valueBytes] = [0, 0];
      if (versions.isDeletion) continue;
    }
    if (count === 0) start = versions.start;
    // With the second one the first goes, with a deletion the key.
    if (count > 0 || versions.isDeletion) dueRevision = Math.min(dueRevision, versions.modRevision);
    end = versions.end;
    count += 1;
    valueBytes += versions.valueLength;
  }
  return { start, end, count, valueBytes, dueRevision, passed: versions };
}

/** Writes an entry with a part of its versions. */
export function writePart(
  writer: ByteWriter,
  entry: Uint8Array,
  { start, end, count }: Part,
): void {
  if (count === 0) return;
  const first = new VersionReader(entry).start;
  if (start === first && end === entry.length - 1) writer.raw(entry);
  else writer.raw(entry.subarray(0, first)).raw(entry.subarray(start, end)).byte(END);
}

/** Goes behind an entry. False: there is not all of it, or one of its versions has a lease. */
export function skipEntry(reader: ByteReader): boolean {
  if (reader.byte() !== KEY) return false;
  reader.skipBytes();
  for (;;) {
    const kind = reader.byte();
    if (kind === END) return !reader.failed;
    if (kind !== PUT && kind !== DELETION) return false;
    for (let count = kind === PUT ? 4 : 2; count > 0; count -= 1) reader.varint();
    if (kind === PUT) reader.skipBytes();
  }
}

/** The key of an entry's bytes, to be read at once. */
export function keyOfEntry(bytes: Uint8Array): Uint8Array {
  return new ByteReader(bytes, 1).bytes();
}

/** The key of an entry's bytes. */
export function nameOfEntry(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes, 1);
  const length = reader.skipBytes();
  return nameOf(bytes, reader.position - length, reader.position);
}

/** A key with all its versions. */
export function readEntry(bytes: Uint8Array): KeyEntry {
  const reader = new ByteReader(bytes, 1);
  const key = reader.bytes(true);
  const entry: KeyEntry = { name: nameOf(key), key, newest: null };
  for (;;) {
    const facts = readVersion(reader);
    if (facts === null || typeof facts === "number") return entry;
    addVersion(entry, facts, facts.value);
  }
}

/** Of the key of the entry that begins at `start`: a settled one's never takes more than two bytes. */
function keyLengthAt(bytes: Uint8Array, start: number): number {
  const low = bytes[start + 1]!;
  return low < 0x80 ? low : low - 0x80 + bytes[start + 2]! * 0x80;
}

/** Whether the entry that begins at `start` has this key. */
export function hasName(bytes: Uint8Array, start: number, name: string): boolean {
  const { length } = name;
  if (keyLengthAt(bytes, start) !== length) return false;
  const at = start + (length < 0x80 ? 2 : 3);
  let left = length;
  while (left > 0 && bytes[at + left - 1] === name.charCodeAt(left - 1)) left -= 1;
  return left === 0;
}

/** How the key of the entry that begins at `start` compares with `name`: below, at or above 0. */
export function compareName(bytes: Uint8Array, start: number, name: string): number {
  const length = keyLengthAt(bytes, start);
  const at = start + (length < 0x80 ? 2 : 3);
  const shorter = Math.min(length, name.length);
  for (let offset = 0; offset < shorter; offset += 1) {
    const difference = bytes[at + offset]! - name.charCodeAt(offset);
    if (difference !== 0) return difference;
  }
  return length - name.length;
}
