/**
 * The versions of unpacked keys, as records in shared blocks. An object per version would cost
 * several times its size, because V8 lets the heap grow to a multiple of its live data.
 *
 *     position of the key's older record   and of its newer one   mod revision   countdown   version
 *
 * The first three fields are doubles. The countdown is a byte with the distance to the key's next
 * record in the `SparseIndex`, or 0 if this record is in it. The version is encoded as in
 * `entry-codec.ts`.
 *
 * Values are never overwritten, so views of them stay valid. Pruning removes every record up to the
 * compacted revision, so a long-lived value does not retain its block.
 */
import { ByteReader, ByteWriter } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import { assert } from "@raftarium/raft/assert";
import { retainBytes } from "./byte-copies.ts";
import { isTombstoneAt, readVersion, writeVersion } from "./entry-codec.ts";
import { SparseIndex } from "./sparse-index.ts";
import {
  NO_RECORD,
  withValue,
  type KeyEntry,
  type Version,
  type VersionFields,
} from "./version.ts";

const POSITIONS_PER_BLOCK = 32 * 1024;
const BLOCK_BYTES = knob("versionLog.blockBytes", POSITIONS_PER_BLOCK, [128, 1024]);
/** Larger values keep their own buffers, which bounds the unused space at the end of a block. */
const sharedBytesMax = (): number => BLOCK_BYTES.value / 16;

const [OLDER_OFFSET, NEWER_OFFSET, REVISION_OFFSET, COUNTDOWN_OFFSET, HEADER_BYTES] = [
  0, 8, 16, 24, 25,
];

/** One in this many records of a key is indexed. The maximum is 128, so a countdown fits a byte. */
const INDEX_INTERVAL = knob("versionLog.indexInterval", 16, [1, 2, 3]);

/** The history of a snapshot is divided into at most this many ranges of revisions. */
const RESTORED_RANGES_MAX = knob("versionLog.restoredRangesMax", 64, [2]);
const RANGE_REVISIONS_MIN = knob("versionLog.rangeRevisionsMin", 512, [1, 4]);

interface Block {
  readonly id: number;
  /** The range of revisions whose records the block holds (see `#rangeOf`). */
  readonly range: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The versions with large values, by position. Their records have only a header. */
  readonly large: Map<number, VersionFields>;
  usedBytes: number;
  recordCount: number;
}

export class VersionLog {
  /** The blocks that have records, by id. An id is never reused. */
  readonly #blocks = new Map<number, Block>();
  #nextBlockId = 0;
  /** The block that receives the next record of each range of revisions. */
  readonly #openBlocks = new Map<number, Block>();
  readonly #index = new SparseIndex((position) => this.revisionOf(position));
  readonly #writer = new ByteWriter();
  #restored = { revision: 0, compactedRevision: 0 };

  /** Announces the revisions of a snapshot, before its versions are appended. */
  restoreAt(revision: number, compactedRevision: number): void {
    this.#restored = { revision, compactedRevision };
  }

  /** Adds the newest version of a key. A small value is copied, and a large one may be retained. */
  append(entry: KeyEntry, fields: VersionFields): void {
    const { value, modRevision } = fields;
    const isLarge = value !== null && value.length > sharedBytesMax();
    this.#writer.clear();
    if (!isLarge) writeVersion(this.#writer, fields);
    const length = HEADER_BYTES + this.#writer.length;
    const block = this.#openBlock(this.#rangeOf(modRevision), length);
    const start = block.usedBytes;
    const position = block.id * POSITIONS_PER_BLOCK + start;
    block.view.setFloat64(start + OLDER_OFFSET, entry.newest, true);
    block.view.setFloat64(start + NEWER_OFFSET, NO_RECORD, true);
    block.view.setFloat64(start + REVISION_OFFSET, modRevision, true);
    if (isLarge) block.large.set(position, withValue(fields, retainBytes(value)));
    else block.bytes.set(this.#writer.view(), start + HEADER_BYTES);
    block.usedBytes += length;
    block.recordCount += 1;
    const older = entry.newest;
    // The first interval is longer, because an index costs too much memory for a short history.
    let countdown = 2 * INDEX_INTERVAL.value - 1;
    if (older === NO_RECORD) entry.oldest = position;
    else {
      const { view } = this.#blockOf(older);
      view.setFloat64(startOf(older) + NEWER_OFFSET, position, true);
      countdown = (view.getUint8(startOf(older) + COUNTDOWN_OFFSET) || INDEX_INTERVAL.value) - 1;
    }
    block.bytes[start + COUNTDOWN_OFFSET] = countdown;
    if (countdown === 0) this.#index.push(entry, position);
    entry.newest = position;
  }

  /** Removes and returns a key's oldest record, which must exist. The value may be a view. */
  shift(entry: KeyEntry): VersionFields {
    const position = entry.oldest;
    assert(position !== NO_RECORD, "a key that is queued for pruning must have a record");
    const fields = this.fieldsOf(position);
    const block = this.#blockOf(position);
    entry.oldest = block.view.getFloat64(startOf(position) + NEWER_OFFSET, true);
    if (entry.oldest === NO_RECORD) entry.newest = NO_RECORD;
    if (block.bytes[startOf(position) + COUNTDOWN_OFFSET] === 0) this.#index.shift(entry);
    block.large.delete(position);
    block.recordCount -= 1;
    if (block.recordCount === 0) {
      this.#blocks.delete(block.id);
      if (this.#openBlocks.get(block.range) === block) this.#openBlocks.delete(block.range);
    }
    return fields;
  }

  /** Returns a key's newest version up to `revision`, which may be a tombstone, or null. */
  latest(entry: KeyEntry, revision: number): Version | null {
    const { newest } = entry;
    if (newest !== NO_RECORD && this.revisionOf(newest) <= revision) return newest;
    return this.#walk(entry, this.#index.firstAfter(entry, revision) ?? newest, revision, null);
  }

  /**
   * Yields a key's versions in [from, through] and the one before them, oldest first. It reads each
   * version on demand, so no revision in that range may be pruned between two of them.
   */
  *scan(entry: KeyEntry, from: number, through: number): Generator<VersionFields, void, undefined> {
    const first = this.latest(entry, from - 1) ?? entry.base;
    let position = typeof first === "number" ? this.#newerThan(first) : entry.oldest;
    if (first !== null && this.revisionOf(first) <= through) yield this.fieldsOf(first);
    while (position !== NO_RECORD && this.revisionOf(position) <= through) {
      yield this.fieldsOf(position);
      position = this.#newerThan(position);
    }
  }

  /**
   * Returns a key's versions in [from, through] and the one before them, newest first. They stay
   * valid while no revision above `from` is pruned.
   */
  between(entry: KeyEntry, from: number, through: number): Version[] {
    const newest = this.latest(entry, through);
    if (typeof newest !== "number") return newest === null ? [] : [newest];
    const versions: Version[] = [];
    const oldest = this.#walk(entry, newest, from - 1, versions) ?? entry.base;
    if (oldest !== null) versions.push(oldest);
    for (let at = versions.length - 1; at >= 0 && this.revisionOf(versions[at]!) <= from; at -= 1)
      versions[at] = this.fieldsOf(versions[at]!);
    return versions;
  }

  /** Decodes a version. Its value stays valid. */
  fieldsOf(version: Version): VersionFields {
    if (typeof version !== "number") return version;
    const { bytes, large } = this.#blockOf(version);
    const start = startOf(version) + HEADER_BYTES;
    return large.get(version) ?? (readVersion(new ByteReader(bytes, start)) as VersionFields);
  }

  revisionOf(version: Version): number {
    if (typeof version !== "number") return version.modRevision;
    return this.#blockOf(version).view.getFloat64(startOf(version) + REVISION_OFFSET, true);
  }

  isTombstone(version: Version): boolean {
    if (typeof version !== "number") return version.value === null;
    const { bytes, large } = this.#blockOf(version);
    return isTombstoneAt(bytes, startOf(version) + HEADER_BYTES) && !large.has(version);
  }

  #newerThan(position: number): number {
    return this.#blockOf(position).view.getFloat64(startOf(position) + NEWER_OFFSET, true);
  }

  /** Like `latest`, but starts at the record `first` and adds the records that it skips to `skipped`. */
  #walk(
    entry: KeyEntry,
    first: number,
    revision: number,
    skipped: Version[] | null,
  ): Version | null {
    let block: Block | undefined;
    for (let position = first; position !== NO_RECORD;) {
      if (block?.id !== blockIdOf(position)) block = this.#blockOf(position);
      const start = startOf(position);
      if (block.view.getFloat64(start + REVISION_OFFSET, true) <= revision) return position;
      skipped?.push(position);
      if (position === entry.oldest) break;
      position = block.view.getFloat64(start + OLDER_OFFSET, true);
    }
    return entry.base !== null && entry.base.modRevision <= revision ? entry.base : null;
  }

  /**
   * Returns the number of the range that contains a revision. A snapshot is in key order, so its
   * versions are grouped by revision, or a compaction would leave a few records in every block.
   */
  #rangeOf(modRevision: number): number {
    const { revision, compactedRevision } = this.#restored;
    if (modRevision > revision) return RESTORED_RANGES_MAX.value + 1;
    const share = (revision - compactedRevision) / RESTORED_RANGES_MAX.value;
    const width = Math.max(RANGE_REVISIONS_MIN.value, share);
    return Math.max(0, Math.ceil((modRevision - compactedRevision) / width));
  }

  /** Returns a block of the range that has room for `length` bytes. */
  #openBlock(range: number, length: number): Block {
    const open = this.#openBlocks.get(range);
    if (open !== undefined && open.usedBytes + length <= open.bytes.length) return open;
    const id = this.#nextBlockId;
    this.#nextBlockId += 1;
    const bytes = new Uint8Array(BLOCK_BYTES.value);
    const view = new DataView(bytes.buffer);
    const block: Block = { id, range, bytes, view, large: new Map(), usedBytes: 0, recordCount: 0 };
    this.#blocks.set(id, block);
    this.#openBlocks.set(range, block);
    return block;
  }

  #blockOf(position: number): Block {
    const block = this.#blocks.get(blockIdOf(position));
    if (block !== undefined) return block;
    throw new Error(
      `expected a version at position ${position}, but it was pruned; use Store.hold`,
    );
  }
}

const blockIdOf = (position: number): number => Math.floor(position / POSITIONS_PER_BLOCK);
const startOf = (position: number): number => position - blockIdOf(position) * POSITIONS_PER_BLOCK;
