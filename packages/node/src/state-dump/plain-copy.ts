/** Deep copying for state dumps. */

/**
 * Returns a deep copy as plain data. Objects keep only their own fields, maps and sets keep their
 * types, and byte arrays are copied without the rest of their buffer. Shared references stay shared
 * in the copy.
 */
export function plainCopy<Value>(value: Value, copies = new Map<unknown, unknown>()): Value {
  return copy(value, copies) as Value;
}

function copy(value: unknown, copies: Map<unknown, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  const before = copies.get(value);
  if (before !== undefined) return before;
  if (value instanceof Uint8Array) {
    const bytes = new Uint8Array(value);
    copies.set(value, bytes);
    return bytes;
  }
  if (Array.isArray(value)) {
    const items: unknown[] = [];
    copies.set(value, items);
    for (const item of value) items.push(copy(item, copies));
    return items;
  }
  if (value instanceof Map) {
    const entries = new Map<unknown, unknown>();
    copies.set(value, entries);
    for (const [key, item] of value) entries.set(key, copy(item, copies));
    return entries;
  }
  if (value instanceof Set) return new Set(value);
  const fields: Record<string, unknown> = {};
  copies.set(value, fields);
  for (const [name, field] of Object.entries(value)) fields[name] = copy(field, copies);
  return fields;
}
