/** The types of an unpacked key and its versions. */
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

/** A version, or the position of its record in the `VersionLog`. */
export type Version = VersionFields | number;

export const NO_RECORD = -1;

/** A key that is not packed. Its history is `base`, followed by its records in the `VersionLog`. */
export interface KeyEntry {
  /** The key as a string: `nameOf(key)`. */
  readonly name: string;
  readonly key: Uint8Array;
  /** The last version that pruning took from the log, or null if it has taken none. */
  base: VersionFields | null;
  /** The positions of the key's first and last records. Both are `NO_RECORD` if it has none. */
  oldest: number;
  newest: number;
}

/** Returns a copy of a version with another array as its value. */
export function withValue(fields: VersionFields, value: Uint8Array): VersionFields {
  const { createRevision, modRevision, version, order, lease } = fields;
  return { value, createRevision, modRevision, version, order, lease };
}

/** Returns a version as a key-value pair, or null if it is a tombstone. */
export function keyValueOf(key: Uint8Array, fields: VersionFields): KeyValue | null {
  const { value, createRevision, modRevision, version, lease } = fields;
  return value && { key, value, createRevision, modRevision, version, lease };
}
