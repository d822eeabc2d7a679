/** The object form of a key's history: a linked list of versions, newest first. */
import type { KeyValue } from "../types.ts";

export interface VersionFields {
  /** The value, or null for a tombstone. */
  readonly value: Uint8Array | null;
  /** The create revision. This field and `version` are 0 for a tombstone. */
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** The position of this write within its revision, starting at 0 (etcd's sub-revision). */
  readonly order: number;
  /** The id of the attached lease, if any. */
  readonly lease?: bigint | undefined;
}

/** One version of one key. It keeps no view of its value, which would double its size. */
export interface Version extends Omit<VersionFields, "value"> {
  readonly entry: KeyEntry;
  /** The array that contains the value (see `value-blocks.ts`), or null for a tombstone. */
  block: Uint8Array | null;
  valueStart: number;
  readonly valueLength: number;
  /** The mod revision of the next version, or null if this is the newest. */
  replacedRevision: number | null;
  /**
   * The previous version, or null if there is none or it was pruned. Invariant: it is not newer
   * than this version.
   */
  older: Version | null;
}

export interface KeyEntry {
  /** The key as a string: `nameOf(key)`. */
  readonly name: string;
  readonly key: Uint8Array;
  /** The newest version. It is null only until the first version is added. */
  newest: Version | null;
}

/**
 * Adds the newest version of a key and retains `value`. All versions are created here, so they
 * share one V8 shape and are fast to read.
 */
export function addVersion(
  entry: KeyEntry,
  { value, createRevision, modRevision, version, order, lease }: VersionFields,
): Version {
  const older = entry.newest;
  if (older !== null) older.replacedRevision = modRevision;
  entry.newest = {
    entry,
    block: value,
    valueStart: 0,
    valueLength: value?.length ?? 0,
    createRevision,
    modRevision,
    replacedRevision: null,
    version,
    order,
    // Each decoded lease id is a heap object, so equal ids share one.
    lease: lease === older?.lease ? older?.lease : lease,
    older,
  };
  return entry.newest;
}

/** Returns the value of a version, or null for a tombstone. The array stays valid. */
export function valueOf({ block, valueStart, valueLength }: Version): Uint8Array | null {
  if (block === null || block.length === valueLength) return block;
  return block.subarray(valueStart, valueStart + valueLength);
}

/** Returns a version in the form that the codec writes. */
export function fieldsOf(stored: Version): VersionFields {
  const { createRevision, modRevision, version, order, lease } = stored;
  return { value: valueOf(stored), createRevision, modRevision, version, order, lease };
}

/** Returns a version as a key-value pair, or null if it is absent or a tombstone. */
export function keyValueOf(stored: Version | null): KeyValue | null {
  if (stored === null) return null;
  const { entry, createRevision, modRevision, version, lease } = stored;
  const value = valueOf(stored);
  return value && { key: entry.key, value, createRevision, modRevision, version, lease };
}
