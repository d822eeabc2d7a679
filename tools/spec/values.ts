/**
 * Quint's values in JavaScript. Integers are numbers, records are plain objects, lists and tuples
 * are arrays, and maps are Maps with primitive keys. No value is ever modified.
 */

export interface Variant<Tag extends string = string, Value = unknown> {
  readonly tag: Tag;
  readonly value: Value;
}

/** The payload of a variant that has none. */
export const UNIT: readonly [] = [];

/** A set whose elements are compared by value. The sets of the specification are small. */
export class ValueSet<Item = unknown> {
  /** The elements, without duplicates. */
  readonly items: readonly Item[];

  constructor(items: readonly Item[]) {
    this.items = items;
  }

  static of<Item>(items: Iterable<Item>): ValueSet<Item> {
    const distinct: Item[] = [];
    for (const item of items) if (!includes(distinct, item)) distinct.push(item);
    return new ValueSet(distinct);
  }

  has(item: Item): boolean {
    return includes(this.items, item);
  }

  filter(test: (item: Item) => boolean): ValueSet<Item> {
    return new ValueSet(this.items.filter(test));
  }

  union(other: ValueSet<Item>): ValueSet<Item> {
    const added = other.items.filter((item) => !this.has(item));
    return added.length === 0 ? this : new ValueSet([...this.items, ...added]);
  }

  intersect(other: ValueSet<Item>): ValueSet<Item> {
    return this.filter((item) => other.has(item));
  }

  exclude(other: ValueSet<Item>): ValueSet<Item> {
    return this.filter((item) => !other.has(item));
  }

  isSubsetOf(other: ValueSet<Item>): boolean {
    return this.items.every((item) => other.has(item));
  }
}

function includes(items: readonly unknown[], item: unknown): boolean {
  if (typeof item !== "object") return items.includes(item);
  return items.some((other) => isEqual(other, item));
}

/** Compares two values of the same Quint type. */
export function isEqual(left: unknown, right: unknown): boolean {
  if (left === right) return true;
  if (typeof left !== "object" || typeof right !== "object") return false;
  if (Array.isArray(left)) {
    const other = right as readonly unknown[];
    return left.length === other.length && left.every((item, at) => isEqual(item, other[at]));
  }
  if (left instanceof ValueSet) {
    const other = right as ValueSet;
    return left.items.length === other.items.length && left.isSubsetOf(other);
  }
  if (left instanceof Map) {
    const other = right as ReadonlyMap<unknown, unknown>;
    return left.size === other.size && [...left].every(([key, at]) => isEqual(at, other.get(key)));
  }
  // The tag of a variant comes first, so the payloads of different variants are never compared.
  const [first, second] = [left, right] as Record<string, unknown>[];
  for (const key in first) if (!isEqual(first[key], second![key])) return false;
  return true;
}

/** Returns the Quint expression for a value. An array becomes a list. */
export function formatValue(value: unknown): string {
  return formatWith(value, formatValue);
}

/** Like `formatValue`, but `formatPart` returns the expressions for the value's elements or fields. */
export function formatWith(value: unknown, formatPart: (part: unknown) => string): string {
  const list = (items: Iterable<unknown>): string => Array.from(items, formatPart).join(", ");
  if (typeof value !== "object") return JSON.stringify(value);
  if (Array.isArray(value)) return `[${list(value)}]`;
  if (value instanceof ValueSet) return `Set(${list(value.items)})`;
  if (value instanceof Map) {
    return `Map(${[...value].map((pair) => pair.map(formatPart).join(" -> ")).join(", ")})`;
  }
  const record = value as Record<string, unknown>;
  if (typeof record["tag"] === "string") {
    const { tag, value: payload } = value as Variant;
    return payload === UNIT ? tag : `${tag}(${formatPart(payload)})`;
  }
  const fields = Object.entries(record).map(([name, field]) => `${name}: ${formatPart(field)}`);
  return `{ ${fields.join(", ")} }`;
}
