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

/** One version of one key. It is also used directly as a `KeyValue` and as a change. */
export interface Version extends VersionFields {
  readonly entry: KeyEntry;
  readonly key: Uint8Array;
  /**
   * The previous version, or null if there is none or it was pruned. Invariant: it is not newer
   * than this version.
   */
  older: Version | null;
}

export type LiveVersion = Version & KeyValue;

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
  { createRevision, modRevision, version, order, lease }: VersionFields,
  value: Uint8Array | null,
): Version {
  const { key, newest: older } = entry;
  const added = { entry, key, value, createRevision, modRevision, version, order, lease, older };
  entry.newest = added;
  return added;
}
