/** Ordering, map keys and UTF-8 conversion for byte strings. */
import { WHITESPACE_ESCAPES, hasControlCharacters } from "./sanitize.ts";

// Every runtime has these deterministic classes, but the types of a pure package omit them.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: "utf-8",
  options: { ignoreBOM: true },
) => { decode(bytes: Uint8Array): string };

const encoder = /* @__PURE__ */ new TextEncoder();
const decoder = /* @__PURE__ */ new TextDecoder("utf-8", { ignoreBOM: true });

export const EMPTY: Uint8Array = new Uint8Array(0);

/** Compares byte strings lexicographically as unsigned bytes. A prefix sorts first. */
export function compareBytes(left: Uint8Array, right: Uint8Array): number {
  const length = left.length < right.length ? left.length : right.length;
  for (let at = 0; at < length; at += 1) {
    const difference = (left[at] as number) - (right[at] as number);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

const CODES_MAX = 256;
/** One scratch array per length, because resizing an array costs more than filling it. */
const codesOfLength: number[][] = [];

/**
 * Returns bytes `start` to `end` as a string with one character per byte, for use as a map key. Two
 * such strings compare with `<` in the same order as their bytes.
 */
export function nameOf(bytes: Uint8Array, start = 0, end = bytes.length): string {
  let name = "";
  for (let from = start; from < end; from += CODES_MAX) {
    const length = end - from < CODES_MAX ? end - from : CODES_MAX;
    codesOfLength[length] ??= Array.from<number>({ length }).fill(0);
    const codes = codesOfLength[length];
    for (let at = 0; at < length; at += 1) codes[at] = bytes[from + at] as number;
    const part = String.fromCharCode.apply(null, codes);
    name = name === "" ? part : name + part;
  }
  return name;
}

/** Returns the bytes of a string from `nameOf`. */
export function fromBinaryString(name: string): Uint8Array {
  const bytes = new Uint8Array(name.length);
  for (let at = 0; at < name.length; at += 1) bytes[at] = name.charCodeAt(at);
  return bytes;
}

/**
 * Returns the exclusive end of the key range with this prefix: the prefix up to its last byte below
 * 0xff, with that byte incremented. If there is no such byte, returns a single zero byte, which
 * means that the range is unbounded.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let at = prefix.length - 1; at >= 0; at -= 1) {
    const byte = prefix[at] as number;
    if (byte < 0xff) {
      const end = prefix.slice(0, at + 1);
      end[at] = byte + 1;
      return end;
    }
  }
  return new Uint8Array(1);
}

/** Encodes text as UTF-8. A lone surrogate becomes U+FFFD. */
export function bytesOf(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Decodes UTF-8 without escaping or truncation. An invalid sequence becomes U+FFFD. */
export function decodedText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** Default number of characters of a key or value to display. */
const CHARACTERS_MAX = 64;

/**
 * Formats bytes for display. Valid UTF-8 without control or invisible characters is shown as text,
 * with line breaks and tabs escaped as `\n` and `\t`. Anything else is shown as `0x…`. Text is
 * truncated with `…` after `charactersMax` characters, and hex after 32 bytes.
 *
 * Different bytes may give the same text, so the result must not identify a key or a value.
 */
export function textOf(bytes: Uint8Array, charactersMax = CHARACTERS_MAX): string {
  let text = "";
  let at = 0;
  let isAscii = true;
  for (let count = 0; at < bytes.length; count += 1) {
    if (count === charactersMax)
      return isAscii || !hasControlCharacters(text) ? `${text}…` : hexOf(bytes);
    const point = codePointAt(bytes, at);
    const escape = point < 0x20 ? WHITESPACE_ESCAPES[point] : undefined;
    if (escape === undefined && (point < 0x20 || (point >= 0x7f && point < 0xa0)))
      return hexOf(bytes);
    if (point >= 0x80) isAscii = false;
    text += escape ?? String.fromCodePoint(point);
    at += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
  }
  return isAscii || !hasControlCharacters(text) ? text : hexOf(bytes);
}

function hexOf(bytes: Uint8Array): string {
  const digits = Array.from(bytes.subarray(0, CHARACTERS_MAX / 2), (byte) =>
    byte.toString(16).padStart(2, "0"),
  );
  return `0x${digits.join("")}${bytes.length > CHARACTERS_MAX / 2 ? "…" : ""}`;
}

/** Decodes the code point at `at`. Returns -1 if the UTF-8 there is invalid or overlong. */
export function codePointAt(bytes: Uint8Array, at: number): number {
  const lead = bytes[at] as number;
  if (lead < 0x80) return lead;
  const point = decodedText(bytes.subarray(at, at + 4)).codePointAt(0) as number;
  if (point !== 0xfffd) return point;
  // The decoder's replacement differs from a stored U+FFFD only in the bytes.
  return nameOf(bytes.subarray(at, at + 3)) === "\xef\xbf\xbd" ? point : -1;
}
