/** Lenient field access that treats `PrevLogIndex`, `prev_log_index` and `prevLogIndex` alike. */
import type { JsonObject } from "./events.ts";

const normalizedNames = new Map<string, string>();
/** Size limit of the name cache. A real program uses only a few dozen field names. */
const NAMES_MAX = 10_000;

export function normalizeName(name: string): string {
  let normalized = normalizedNames.get(name);
  if (normalized === undefined) {
    normalized = name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
    if (normalizedNames.size < NAMES_MAX) normalizedNames.set(name, normalized);
  }
  return normalized;
}

/** Returns the fields keyed by their normalized names: lower case, without separators. */
export function byNormalizedName(fields: JsonObject): ReadonlyMap<string, unknown> {
  return new Map(Object.entries(fields).map(([name, value]) => [normalizeName(name), value]));
}

export function integerOf(value: unknown): number | null {
  if (Number.isSafeInteger(value)) return value as number;
  if (typeof value !== "string" || value.length > 16 || value.trim() === "") return null;
  return Number.isSafeInteger(Number(value)) ? Number(value) : null;
}

/** Returns a timestamp in whole microseconds. */
export function parseMicroseconds(value: unknown): number | null {
  const us = nodeNameOf(value) === null ? Number.NaN : Math.round(Number(value));
  return Number.isSafeInteger(us) ? us : null;
}

/** Returns a boolean given as JSON, as text in any case, or as 0 or 1. */
export function booleanOf(value: unknown): boolean | null {
  if (typeof value === "boolean") return value;
  if (value === 0 || value === 1) return value === 1;
  if (typeof value !== "string" || !/^(?:true|false)$/i.test(value)) return null;
  return value.toLowerCase() === "true";
}

/** Returns a node name given as a number or a non-empty string, or null for any other value. */
export function nodeNameOf(value: unknown): string | null {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : null;
}

/**
 * Formats a command as text that is equal on all nodes: keys are sorted, and the memory addresses
 * and buffer positions in the default representations of Python and Java are removed.
 */
export function canonicalCommandText(value: unknown): string {
  const text = typeof value === "string" ? value : toSortedJson(value, 0);
  return text.replaceAll(LOCAL_DETAILS, "$1$2");
}

const LOCAL_DETAILS =
  / at 0x[0-9a-fA-F]+(?=>)|(Buffer\[)pos=\d+ |(Optional\[\[?[\w.$]+)@[0-9a-f]+(?=\])/g;

/** Deeper values are omitted, so that no input can overflow the stack. */
export const DEPTH_MAX = 32;

function toSortedJson(value: unknown, depth: number): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "";
  if (depth >= DEPTH_MAX) return "…";
  if (Array.isArray(value)) return `[${value.map((item) => toSortedJson(item, depth + 1)).join()}]`;
  const fields = Object.entries(value).map(
    ([name, field]) => `${JSON.stringify(name)}:${toSortedJson(field, depth + 1)}`,
  );
  return `{${fields.toSorted().join()}}`;
}
