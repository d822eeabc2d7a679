/** Converts the keys of requests to the bounded form that events carry. */
import { viewAsBuffer } from "@raftarium/grpc";
import type { KeySpan } from "@raftarium/observer";

/** The event of a call with a longer key, or with more keys in total, is omitted. */
export const KEY_BYTES_MAX = 1024;
const EVENT_KEY_BYTES_MAX = 16 * 1024;
const NO_END = new Uint8Array(0);

export function spanOf(range: { key: Uint8Array; rangeEnd?: Uint8Array }): KeySpan {
  return { key: truncatedKeyOf(range.key), rangeEnd: truncatedKeyOf(range.rangeEnd ?? NO_END) };
}

export function isReportable(spans: readonly KeySpan[]): boolean {
  const lengths = spans.flatMap(({ key, rangeEnd }) => [key.length, rangeEnd.length]);
  const total = lengths.reduce((sum, length) => sum + length, 0);
  return total <= EVENT_KEY_BYTES_MAX && lengths.every((length) => length <= KEY_BYTES_MAX);
}

/** Returns one character for each byte, and just enough of a long key to show that it is too long. */
export function truncatedKeyOf(key: Uint8Array): string {
  return viewAsBuffer(key).toString("latin1", 0, KEY_BYTES_MAX + 1);
}
