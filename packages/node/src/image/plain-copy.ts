/** Deep copying for state dumps. */

/**
 * Returns a deep copy as plain data. Objects keep only their own fields, maps and sets keep their
 * types, and byte arrays are copied without the rest of their buffer. Shared references stay shared
 * in the copy.
 */
export function plainCopy<Value>(value: Value, known = new Map<unknown, unknown>()): Value {
  return copy(value, known) as Value;
}

function copy(value: unknown, known: Map<unknown, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  const before = known.get(value);
  if (before !== undefined) return before;
  if (value instanceof Uint8Array) {
    const bytes = new Uint8Array(value);
    known.set(value, bytes);
    return bytes;
  }
  if (Array.isArray(value)) {
    const items: unknown[] = [];
    known.set(value, items);
    for (const item of value) items.push(copy(item, known));
    return items;
  }
  if (value instanceof Map) {
    const entries = new Map<unknown, unknown>();
    known.set(value, entries);
    for (const [key, item] of value) entries.set(key, copy(item, known));
    return entries;
  }
  if (value instanceof Set) return new Set(value);
  const fields: Record<string, unknown> = {};
  known.set(value, fields);
  for (const [name, field] of Object.entries(value)) fields[name] = copy(field, known);
  return fields;
}
