/** The versions of a key, as the store links them. */
import type { KeyValue } from "../types.ts";

export interface VersionFacts {
  /** null: a deletion. */
  readonly value: Uint8Array | null;
  /** 0 for a deletion; `version` too. */
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** Orders the versions made at one revision, from 0 up. */
  readonly order: number;
  /** undefined: none. */
  readonly lease?: bigint | undefined;
}

/** One version of one key. Serves as `KeyValue` and as a change. */
export interface Version extends VersionFacts {
  readonly entry: KeyEntry;
  readonly key: Uint8Array;
  /** null: none, or none that anybody may still ask for. Invariant: not newer than this one. */
  older: Version | null;
}

export type LiveVersion = Version & KeyValue;

export interface KeyEntry {
  /** `nameOf(key)`. */
  readonly name: string;
  readonly key: Uint8Array;
  /** null only until the first version is there. */
  newest: Version | null;
}

/** Adds the newest of a key, with a value that may be kept. All versions are made here: equal objects are read fast. */
export function addVersion(
  entry: KeyEntry,
  { createRevision, modRevision, version, order, lease }: VersionFacts,
  value: Uint8Array | null,
): Version {
  const { key, newest: older } = entry;
  const added = { entry, key, value, createRevision, modRevision, version, order, lease, older };
  entry.newest = added;
  return added;
}
