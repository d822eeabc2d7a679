/**
 * Labels: the form in which observations carry keys and values, and in which people see them. A
 * label is one line of bounded length, and different bytes have different labels.
 */
import { crc32c } from "./crc32c.ts";
import { WHITESPACE_ESCAPES, hasControlCharacters, stripBidiIsolates } from "./sanitize.ts";
import { bytesOf, codePointAt, compareBytes } from "./text.ts";

const LABEL_LENGTH_MAX = 80;
const HEAD_LENGTH_MAX = 48;
/** The tail has room for the lease id that ends a lock's key. */
const TAIL_LENGTH_MAX = 20;
/** The part of a shortened label that stands for the omitted bytes. */
const OMISSION = /\u2026#[\da-f]{8}\u2026/u;
const ESCAPES: Readonly<Record<number, string>> = { ...WHITESPACE_ESCAPES, 0x5c: "\\\\" };

/**
 * Formats bytes as text, with escapes such as `\n`, `\\`, `\xff` and `\u{200b}` for whatever would
 * be invisible or ambiguous. Text longer than `lengthMax` becomes `head…#1a2b3c4d…tail`, where the
 * digits are the CRC-32C of all bytes.
 */
export function labelOf(bytes: Uint8Array, lengthMax = LABEL_LENGTH_MAX): string {
  const whole = escapeBytes(bytes, 0, lengthMax);
  if (whole.isComplete) return whole.text;
  const checksum = crc32c(bytes).toString(16).padStart(8, "0");
  return `${escapeBytes(bytes, 0, HEAD_LENGTH_MAX).text}…#${checksum}…${tailOf(bytes)}`;
}

function tailOf(bytes: Uint8Array): string {
  for (let at = Math.max(0, bytes.length - TAIL_LENGTH_MAX); at < bytes.length; at += 1) {
    // The tail must not start inside a UTF-8 sequence.
    if ((bytes[at]! & 0xc0) === 0x80) continue;
    const { text, isComplete } = escapeBytes(bytes, at, TAIL_LENGTH_MAX);
    if (isComplete) return text;
  }
  return "";
}

/** Escapes the characters from `start` on, as many as fit in `lengthMax` UTF-16 code units. */
function escapeBytes(
  bytes: Uint8Array,
  start: number,
  lengthMax: number,
): { text: string; isComplete: boolean } {
  let [text, piece] = ["", ""];
  for (let at = start; at < bytes.length;) {
    const point = codePointAt(bytes, at);
    const end = at + (point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x10000 ? 3 : 4);
    const isOuterSpace = point === 0x20 && (at === 0 || end === bytes.length);
    if (point < 0x20 || point === 0x5c || point === 0x7f || isOuterSpace) {
      piece = ESCAPES[point] ?? `\\x${bytes[at]!.toString(16).padStart(2, "0")}`;
    } else {
      const character = String.fromCodePoint(point);
      const mimicsOmission = character === "…" && bytes[end] === 0x23;
      const isEscaped = point > 0x7f && (mimicsOmission || isAmbiguous(character, piece));
      piece = isEscaped ? `\\u{${point.toString(16)}}` : character;
    }
    if (text.length + piece.length > lengthMax) return { text, isComplete: false };
    text += piece;
    at = end;
  }
  return { text, isComplete: true };
}

/** Returns true if a non-ASCII character is invisible, or looks like its normalized form. */
function isAmbiguous(character: string, previous: string): boolean {
  if (hasControlCharacters(character) || /\p{Zs}/u.test(character)) return true;
  // Joiners and variation selectors are visible in emoji and in some scripts, but not after ASCII.
  if (/\p{DI}/u.test(character)) return previous < "\x80";
  return (previous + character).normalize() !== previous + character;
}

export interface ParsedLabel {
  /** The leading bytes, which are all bytes unless the label is shortened. */
  readonly head: Uint8Array;
  /** The text after the omission, or null if the label is not shortened. */
  readonly tail: string | null;
}

/** Recovers the bytes that a label shows. */
export function parseLabel(label: string): ParsedLabel {
  const [text = "", tail = null] = stripBidiIsolates(label).split(OMISSION);
  const parts = text.split(/(\\(?:[\\tnr]|x[\da-f]{2}|u\{[\da-f]{2,5}\}))/u);
  const bytes = parts.flatMap((part, at) => [...(at % 2 === 0 ? bytesOf(part) : unescaped(part))]);
  return { head: Uint8Array.from(bytes), tail };
}

function unescaped(escape: string): Iterable<number> {
  if (escape[1] === "x") return [Number.parseInt(escape.slice(2), 16)];
  if (escape[1] === "u") return bytesOf(String.fromCodePoint(Number.parseInt(escape.slice(3), 16)));
  return bytesOf(JSON.parse(`"${escape}"`) as string);
}

/** Tests whether labeled bytes start with `prefix`, which may depend on the omitted bytes. */
export function labelStartsWith(label: string, prefix: Uint8Array): "yes" | "no" | "perhaps" {
  const { head, tail } = parseLabel(label);
  const length = Math.min(head.length, prefix.length);
  if (compareBytes(head.subarray(0, length), prefix.subarray(0, length)) !== 0) return "no";
  if (length === prefix.length) return "yes";
  return tail === null ? "no" : "perhaps";
}
