/** Lenient field access that treats `PrevLogIndex`, `prev_log_index` and `prevLogIndex` alike. */
import type { Fields } from "./events.ts";

const normalizedNames = new Map<string, string>();
/** Size limit of the name cache. A real program uses only a few dozen field names. */
const NAMES_MAX = 10_000;

function normalizeName(name: string): string {
  let normalized = normalizedNames.get(name);
  if (normalized === undefined) {
    normalized = name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
    if (normalizedNames.size < NAMES_MAX) normalizedNames.set(name, normalized);
  }
  return normalized;
}

/** Returns the fields keyed by their normalized names: lower case, without separators. */
export function byNormalizedName(fields: Fields): ReadonlyMap<string, unknown> {
  return new Map(Object.entries(fields).map(([name, value]) => [normalizeName(name), value]));
}

export function integerOf(value: unknown): number | null {
  if (Number.isSafeInteger(value)) return value as number;
  if (typeof value !== "string" || value.length > 16 || value.trim() === "") return null;
  return Number.isSafeInteger(Number(value)) ? Number(value) : null;
}

/** Returns a node name given as a number or a non-empty string, or null for any other value. */
export function nameOf(value: unknown): string | null {
  if (typeof value === "number") return String(value);
  return typeof value === "string" && value !== "" ? value : null;
}

/** Formats an entry's command as text. */
export function textOf(value: unknown): string {
  if (typeof value === "string") return value;
  return value === undefined ? "" : JSON.stringify(value);
}
