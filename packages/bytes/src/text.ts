/** Ordering, map keys and UTF-8 conversion for byte strings. */
import { WHITESPACE_ESCAPES, hasControlCharacters } from "./sanitize.ts";

// Every runtime has these deterministic classes, but the types of a pure package omit them.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (
  label: "utf-8",
  options: { fatal: true; ignoreBOM: true },
) => { decode(bytes: Uint8Array): string };

/** The runtime converts texts of at least this length, because a loop over a megabyte stalls a node. */
const NATIVE_LENGTH_MIN = 4096;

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
    const codes = (codesOfLength[length] ??= Array.from<number>({ length }).fill(0));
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
  if (text.length >= NATIVE_LENGTH_MIN) return new TextEncoder().encode(text);
  // A UTF-16 code unit needs at most three bytes.
  const bytes = new Uint8Array(3 * text.length);
  let length = 0;
  const add = (byte: number): void => {
    bytes[length] = byte;
    length += 1;
  };
  for (let at = 0; at < text.length; at += 1) {
    const point = text.codePointAt(at) as number;
    if (point > 0xffff) at += 1;
    const safe = point >= 0xd800 && point <= 0xdfff ? 0xfffd : point;
    if (safe < 0x80) add(safe);
    else {
      if (safe < 0x800) add(0xc0 | (safe >> 6));
      else {
        if (safe < 0x10000) add(0xe0 | (safe >> 12));
        else {
          add(0xf0 | (safe >> 18));
          add(0x80 | ((safe >> 12) & 0x3f));
        }
        add(0x80 | ((safe >> 6) & 0x3f));
      }
      add(0x80 | (safe & 0x3f));
    }
  }
  return bytes.slice(0, length);
}

/** The number of UTF-16 code units that are converted to a string at a time. */
const DECODED_CODES_MAX = 4096;

/** Decodes UTF-8 without escaping or truncation. An invalid byte becomes U+FFFD. */
export function decodedText(bytes: Uint8Array): string {
  if (bytes.length >= NATIVE_LENGTH_MIN) {
    try {
      return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch {
      // TextDecoder would replace a truncated sequence as a whole, and not each of its bytes.
    }
  }
  let text = "";
  // Appending single characters would make V8 retain a 32-byte node for each of them.
  for (let at = 0; at < bytes.length;) {
    const codes: number[] = [];
    while (at < bytes.length && codes.length < DECODED_CODES_MAX) {
      const point = codePointAt(bytes, at);
      if (point < 0x10000) codes.push(point < 0 ? 0xfffd : point);
      else codes.push(0xd7c0 + (point >> 10), 0xdc00 + (point & 0x3ff));
      at += point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
    }
    text += String.fromCharCode.apply(null, codes);
  }
  return text;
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
  const length = lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
  if (length === 0 || at + length > bytes.length) return -1;
  let point = lead & (0xff >> (length + 1));
  for (let offset = 1; offset < length; offset += 1) {
    const byte = bytes[at + offset] as number;
    if ((byte & 0xc0) !== 0x80) return -1;
    point = (point << 6) | (byte & 0x3f);
  }
  const smallest = length === 2 ? 0x80 : length === 3 ? 0x800 : 0x10000;
  const surrogate = point >= 0xd800 && point <= 0xdfff;
  return point < smallest || point > 0x10ffff || surrogate ? -1 : point;
}
