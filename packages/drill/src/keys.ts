/** Compares and displays keys and key ranges. A key is a string with one character per byte. */
import { nameOf, prefixEnd, labelOf } from "@raftarium/bytes";
import type { KeySpan } from "@raftarium/observer";

const UNBOUNDED = "\0";

export function keyBytes(key: string): Uint8Array {
  return Uint8Array.from(key, (character) => character.charCodeAt(0));
}

export function singleKey(key: string): KeySpan {
  return { key, rangeEnd: "" };
}

export function prefixRange(prefix: string): KeySpan {
  return { key: prefix, rangeEnd: nameOf(prefixEnd(keyBytes(prefix))) };
}

export function rangeContainsKey({ key: start, rangeEnd }: KeySpan, key: string): boolean {
  if (rangeEnd === "") return key === start;
  return key >= start && (rangeEnd === UNBOUNDED || key < rangeEnd);
}

export function rangesOverlap(a: KeySpan, b: KeySpan): boolean {
  return rangeContainsKey(a, b.key) || rangeContainsKey(b, a.key);
}

/** Returns true if every key of `inner` is in `outer`. */
export function rangeEncloses(outer: KeySpan, inner: KeySpan): boolean {
  if (!rangeContainsKey(outer, inner.key)) return false;
  if (inner.rangeEnd === "" || outer.rangeEnd === UNBOUNDED) return true;
  return inner.rangeEnd !== UNBOUNDED && inner.rangeEnd <= outer.rangeEnd;
}

/** Returns a string that is equal for equal ranges. */
export function rangeId({ key, rangeEnd }: KeySpan): string {
  return `${key.length} ${key}${rangeEnd}`;
}

export function keyText(key: string): string {
  return labelOf(keyBytes(key));
}

/** Describes a range, such as `config` or `orders/*`. */
export function rangeText({ key, rangeEnd }: KeySpan): string {
  if (rangeEnd === "") return keyText(key);
  if (rangeEnd === UNBOUNDED) return key <= "\0" ? "all keys" : `${keyText(key)} and after`;
  if (rangeEnd === prefixRange(key).rangeEnd) return `${keyText(key)}*`;
  return `${keyText(key)} to ${keyText(rangeEnd)}`;
}

/** Replaces the parts of a key that look generated, such as a lease id, a UUID or a counter. */
export function keyPatternOf(key: string): string {
  return key.replaceAll(/[\w-]+/gu, (word) => (/\d/u.test(word) ? "#" : word));
}

/** Returns the pattern of the key's parent, which is the same for `a/1/x` and `a/2/y`. */
export function parentKeyPatternOf(key: string): string {
  const end = key.lastIndexOf("/");
  return keyPatternOf(end > 0 ? key.slice(0, end + 1) : key);
}

/** Returns true for a key of the form `<name>/<lease id>`, with which clients queue for a lock. */
export function isLockQueueKey({ key, rangeEnd }: KeySpan): boolean {
  return rangeEnd === "" && /\/-?[\da-f]{10,16}$/u.test(key);
}
