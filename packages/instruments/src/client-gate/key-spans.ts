/** Converts the keys of requests to the bounded form that events carry. */
import { viewAsBuffer } from "@raftarium/grpc";
import type { KeySpan } from "@raftarium/observer";

/**
 * The longest key that an event carries. An event is omitted if it has a longer key, or if its keys
 * exceed `EVENT_KEY_BYTES_MAX` in total.
 */
export const KEY_BYTES_MAX = 1024;
const EVENT_KEY_BYTES_MAX = 16 * 1024;
const NO_END = new Uint8Array(0);

export function keySpanOf(range: { key: Uint8Array; rangeEnd?: Uint8Array }): KeySpan {
  return { key: truncatedKeyOf(range.key), rangeEnd: truncatedKeyOf(range.rangeEnd ?? NO_END) };
}

export function fitsEventKeyLimits(spans: readonly KeySpan[]): boolean {
  const lengths = spans.flatMap(({ key, rangeEnd }) => [key.length, rangeEnd.length]);
  const total = lengths.reduce((sum, length) => sum + length, 0);
  return total <= EVENT_KEY_BYTES_MAX && lengths.every((length) => length <= KEY_BYTES_MAX);
}

/**
 * Converts a key to a string with one character per byte. A long key is cut one byte beyond
 * `KEY_BYTES_MAX`, so that it can still be recognized as too long.
 */
export function truncatedKeyOf(key: Uint8Array): string {
  return viewAsBuffer(key).toString("latin1", 0, KEY_BYTES_MAX + 1);
}
