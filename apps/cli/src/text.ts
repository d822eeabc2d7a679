/** Formats keys, values and tables for output, and parses the values of command-line options. */
import { isUtf8 } from "node:buffer";
import { escapeControlCharacters, hasControlCharacters } from "@raftarium/bytes";
import { InvalidArgumentError } from "commander";
import type { CliIo } from "./io.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export function bytesOf(text: string): Uint8Array<ArrayBuffer> {
  return encoder.encode(text);
}

/** Decodes the bytes, or returns null if they are not valid UTF-8. */
export function utf8Of(bytes: Uint8Array): string | null {
  const text = decoder.decode(bytes);
  // Invalid bytes are decoded as U+FFFD, so text without it needs no second pass.
  return !text.includes("\ufffd") || isUtf8(bytes) ? text : null;
}

/**
 * Formats bytes as text, or as hexadecimal if they are not UTF-8 or contain terminal control
 * characters.
 */
export function formatBytes(bytes: Uint8Array): string {
  const text = utf8Of(bytes);
  return isPrintable(text) ? text : formatHex(bytes);
}

function isPrintable(text: string | null): text is string {
  return text !== null && !hasControlCharacters(text);
}

function formatHex(bytes: Uint8Array): string {
  return `0x${Buffer.from(bytes).toString("hex")}`;
}

export type BytesFormatter = (bytes: Uint8Array) => string;

/**
 * Returns the formatter for the keys and values on standard output. A terminal shows a line break as
 * `\n`. A pipe gets hexadecimal, which a script can decode, and one warning.
 */
export function createBytesFormatter(io: Pick<CliIo, "terminal" | "printError">): BytesFormatter {
  let hasWarned = false;
  return (bytes) => {
    const text = utf8Of(bytes);
    if (io.terminal && text !== null && !hasControlCharacters(text.replaceAll(/[\n\r\t]/g, "")))
      return escapeControlCharacters(text);
    if (isPrintable(text)) return text;
    if (!io.terminal && !hasWarned) {
      hasWarned = true;
      io.printError(
        "warning: a key or value with a line break or binary data is printed in hexadecimal; use --output json to read it",
      );
    }
    return formatHex(bytes);
  };
}

/**
 * Serializes a value as one line of JSON, with terminal control characters written as `\u` escapes.
 */
export function escapedJson(value: unknown): string {
  return JSON.stringify(value).replaceAll(/[\u007f-\u009f\p{Cf}\u2028\u2029]/gu, (character) =>
    Array.from({ length: character.length }, (_, at) => {
      return `\\u${character.charCodeAt(at).toString(16).padStart(4, "0")}`;
    }).join(""),
  );
}

/** Returns a JSON field such as `key: "fruit"`, or `keyBase64` if the bytes are not UTF-8. */
export function jsonField(name: string, bytes: Uint8Array): Record<string, string> {
  const text = utf8Of(bytes);
  if (text !== null) return { [name]: text };
  return { [`${name}Base64`]: Buffer.from(bytes).toString("base64") };
}

const UNITS: Readonly<Record<string, number>> = { "": 1, ms: 1, s: 1000, m: 60_000 };

/**
 * Parses a duration such as `500ms`, `5s` or `1m` into milliseconds. The default unit is
 * milliseconds.
 */
export function parseDuration(text: string): number {
  const [, amount = "", unit = ""] = /^(\d+(?:\.\d+)?)(ms|s|m|)$/.exec(text) ?? [];
  const milliseconds = Number(amount) * (UNITS[unit] ?? Number.NaN);
  if (amount === "" || !(milliseconds >= 1 && milliseconds <= 86_400_000)) {
    throw new InvalidArgumentError(`expected a duration such as 500ms or 5s, got ${text}`);
  }
  return Math.round(milliseconds);
}

/**
 * The value of `--timeout`. A number without a unit means milliseconds for a request, but seconds
 * for `check-history`.
 */
export interface TimeoutOption {
  readonly callMs: number;
  readonly checkMs: number;
  /** The timeout as the user typed it. Set only if it had no unit. */
  readonly bare?: string;
}

export function parseTimeout(text: string): TimeoutOption {
  const bare = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : null;
  const callMs = parseDuration(bare !== null && bare > 0 && bare < 1 ? "1" : text);
  if (bare === null) return { callMs, checkMs: callMs };
  return { callMs, checkMs: Math.ceil(bare * 1000), bare: text };
}

/** Returns a parser for integers of at least `min`. */
export function parseInteger(min: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^\d+$/.test(text) && Number.isSafeInteger(value) && value >= min) return value;
    throw new InvalidArgumentError(`expected an integer of at least ${min}, got ${text}`);
  };
}

/** Parses a member id. Those of etcd have 64 bits. */
export function parseMemberId(text: string): bigint {
  if (/^\d+$/.test(text) && BigInt(text) >= 1n && BigInt(text) < 2n ** 64n) return BigInt(text);
  throw new InvalidArgumentError(`expected an integer of at least 1, got ${text}`);
}

/** Returns a JSON number with all the digits of a member id, which a double would round. */
export function memberIdJson(id: bigint = 0n): object {
  return JSON.rawJSON(String(id));
}

/** Formats a lease id in hexadecimal, as etcdctl does. */
export function formatLeaseId(lease: bigint): string {
  return lease.toString(16);
}

/** Parses a signed 64-bit lease id in hexadecimal, as etcdctl prints it. Returns null if it is invalid. */
export function leaseIdOf(text: string): bigint | null {
  const [, sign, digits] = /^(-?)([0-9a-f]{1,16})$/i.exec(text) ?? [];
  if (digits === undefined) return null;
  const id = sign === "-" ? -BigInt(`0x${digits}`) : BigInt(`0x${digits}`);
  return BigInt.asIntN(64, id) === id ? id : null;
}

/** Parses a hexadecimal lease id as an option value, and throws if it is invalid. */
export function parseLeaseOption(text: string): bigint {
  const id = leaseIdOf(text);
  if (id !== null) return id;
  throw new InvalidArgumentError(
    `expected a hexadecimal lease id such as 32695410dcc0ca06, got ${text}`,
  );
}

/** Parses a comma-separated list of node ids, such as `1,2,3`. */
export function parseNodeIds(text: string): readonly number[] {
  if (!/^\d+(,\d+)*$/.test(text)) {
    throw new InvalidArgumentError(`expected node ids such as 1,2, got ${text}`);
  }
  return text.split(",").map(parseInteger(1));
}

export function parseNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (text.trim() !== "" && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`expected a number from ${min} to ${max}, got ${text}`);
  };
}

export function parseChoice<Choice extends string>(
  choices: readonly Choice[],
): (text: string) => Choice {
  return (text) => {
    const found = choices.find((choice) => choice === text.toLowerCase());
    if (found !== undefined) return found;
    throw new InvalidArgumentError(`expected one of ${choices.join(", ")}, got ${text}`);
  };
}

/** Returns a parser that accepts the keys of `values` and returns the corresponding value. */
export function parseEnum<Value>(values: Readonly<Record<string, Value>>): (text: string) => Value {
  const parse = parseChoice(Object.keys(values));
  return (text) => values[parse(text)] as Value;
}

/** Returns the lines of a table in which each column is padded to its widest cell. */
export function formatTableLines(
  header: readonly string[],
  rows: readonly (readonly (string | number | bigint)[])[],
): readonly string[] {
  const lines = [header, ...rows.map((row) => row.map(String))];
  const widths = header.map((_, column) =>
    Math.max(...lines.map((line) => widthOf(line[column] ?? ""))),
  );
  const lineOf = (cells: readonly string[]): string =>
    cells
      .map((cell, column) => cell + " ".repeat((widths[column] ?? 0) - widthOf(cell)))
      .join("  ")
      .trimEnd();
  return lines.map(lineOf);
}

/** Returns the display width of a cell. Bidirectional isolate marks have zero width. */
function widthOf(cell: string): number {
  return cell.replaceAll(/[\u2068\u2069]/g, "").length;
}
