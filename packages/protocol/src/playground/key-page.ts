/** Types and helpers for listing the keys in a node's local store, one page at a time. */
import { bytesOf, prefixEnd, labelOf } from "@raftarium/bytes";

export interface KeyPageRequest {
  /** Only keys with this prefix are listed. */
  readonly prefix: string | Uint8Array;
  /** The maximum number of keys, by default `KEYS_PER_PAGE_MAX`. */
  readonly limit?: number;
  /** The page starts after this key, or at the first key if null. */
  readonly after: Uint8Array | null;
}

export interface KeyRow {
  readonly bytes: Uint8Array;
  readonly valueBytes?: Uint8Array;
  /** The labels of the key and the value. */
  readonly key: string;
  readonly value: string;
}

export interface KeyPage {
  /** At most `KEYS_PER_PAGE_MAX` keys, in byte order. */
  readonly rows: readonly KeyRow[];
  /** The number of matching keys, including those on later pages. */
  readonly count: number;
  /** The store's revision at the time of the read. */
  readonly revision: number;
}

/** The maximum number of keys per page. */
export const KEYS_PER_PAGE_MAX = 100;

/** Converts a page request to the `key` and `rangeEnd` of an etcd Range request. */
export function keyRangeOf({ prefix, after }: KeyPageRequest) {
  const begin = typeof prefix === "string" ? bytesOf(prefix) : prefix;
  // Appending a zero byte gives the smallest key that sorts after `after`.
  const key = after === null ? begin : Uint8Array.from([...after, 0]);
  return { key: key.length === 0 ? new Uint8Array(1) : key, rangeEnd: prefixEnd(begin) };
}

/** Converts a key-value pair from an etcd Range response to a row for display. */
export function toKeyRow(keyValue: {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}): KeyRow {
  const { key, value } = keyValue;
  return { bytes: key, valueBytes: value, key: labelOf(key), value: labelOf(value) };
}
