/** Text helpers for ASCII conversion and canonical JSON. */

/** Simulated clients use only ASCII keys and values, which need no UTF-8 conversion. */
export { fromBinaryString as encodeAscii, nameOf as decodeAscii } from "@raftarium/bytes";

/** Serializes a value as JSON with sorted keys, so equal values produce equal text. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_, part: unknown) => {
    if (typeof part !== "object" || part === null || Array.isArray(part)) return part;
    return Object.fromEntries(Object.entries(part).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  });
}
