/**
 * The values that a defined state machine can store and exchange, and generic access to their
 * contents. Transactions, snapshots and the wire encoding all accept exactly these values, so a
 * replica that restored a snapshot behaves like one that applied every command.
 */
/* oxlint-disable no-restricted-globals -- Dates are data here, and the clock is never read. */
import { isContextFunction } from "../context.ts";

/** The kinds of object. A dictionary is an object without a prototype. */
export type ObjectKind = "object" | "dictionary" | "array" | "map" | "set" | "date" | "bytes";

export type PlainObject = Record<string, unknown>;

/** Marks the prototype of one of our own classes whose instances are stored as plain objects. */
export const STORED_AS_OBJECT = Symbol("stored as an object");

const SUPPORTED =
  "a string, number, boolean, bigint, null, undefined, plain object, array, Map, Set, Date or Uint8Array";

export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Returns the kind of an object, or null if it is not supported. */
export function objectKindOrNull(value: object): ObjectKind | null {
  const prototype = Object.getPrototypeOf(value) as object | null;
  if (prototype === Object.prototype) return "object";
  if (Array.isArray(value)) return "array";
  return kindByPrototype(value, prototype);
}

function kindByPrototype(value: object, prototype: object | null): ObjectKind | null {
  if (prototype === null) return "dictionary";
  if (Object.hasOwn(prototype, STORED_AS_OBJECT)) return "object";
  // Compare names instead of using instanceof, because test runners create values in other realms.
  const parent = Object.getPrototypeOf(prototype) as object | null;
  const name = constructorNameOf(prototype);
  if (parent === null) return name === "Object" ? "object" : null;
  const kind = BUILT_IN_KINDS.get(name);
  if (kind === undefined) return null;
  const isGenuine =
    kind === "bytes" ? ArrayBuffer.isView(value) : tagOf(value) === `[object ${name}]`;
  return isGenuine ? kind : null;
}

const BUILT_IN_KINDS = new Map<string, ObjectKind>([
  ["Map", "map"],
  ["Set", "set"],
  ["Date", "date"],
  ["Uint8Array", "bytes"],
  ["Buffer", "bytes"],
]);

const tagOf = (value: object): string => Object.prototype.toString.call(value);

export const classNameOf = (value: object): string =>
  constructorNameOf(Object.getPrototypeOf(value) as object);

function constructorNameOf(prototype: { constructor?: { name?: unknown } }): string {
  const name = prototype.constructor?.name;
  return typeof name === "string" && name !== "" ? name : "an anonymous class";
}

/** @throws TypeError if the object is not supported. */
export function objectKindOf(value: object): ObjectKind {
  const kind = objectKindOrNull(value);
  if (kind === null) throw unsupportedValueError(value);
  return kind;
}

/**
 * Like `objectKindOf`, but ignores prototypes that add nothing, such as those of Fastify's parameters and
 * of a test runner's dates. `apply` cannot use this rule, because its logged rejections must stay.
 */
export function underlyingKindOf(value: object): ObjectKind {
  const exactKind = objectKindOrNull(value);
  if (exactKind !== null) return exactKind;
  let prototype = Object.getPrototypeOf(value) as object | null;
  let hasClass = false;
  while (prototype !== null && memberCountOf(prototype) === 0) {
    hasClass ||= Object.hasOwn(prototype, "constructor");
    prototype = Object.getPrototypeOf(prototype) as object | null;
  }
  const kind = kindByPrototype(value, prototype);
  // The class of a record may be its only tag, and a copy of a built-in object has no extra properties.
  const losesData =
    kind === "object" || kind === "dictionary"
      ? hasClass || Reflect.ownKeys(value).length > Object.keys(value).length
      : memberCountOf(value) > (kind === "bytes" ? (value as Uint8Array).length : 0);
  if (kind === null || losesData) throw unsupportedValueError(value);
  return kind;
}

const memberCountOf = (object: object): number =>
  Reflect.ownKeys(object).filter((key) => key !== "constructor").length;

/** Adds the remedy to an error about a fake date. Sessions store the original text, which must not change. */
export function withFakeDateAdvice(message: string): string {
  if (!/got an instance of (Clock|Mock|Fake)Date; use plain data instead$/.test(message))
    return message;
  return (
    `${message}. Fake timers have replaced Date, so keep the time as a number, ` +
    'or mock only Date.now, as in vi.spyOn(Date, "now")'
  );
}

export function unsupportedValueError(value: unknown): TypeError {
  const found = isObject(value) ? `an instance of ${classNameOf(value)}` : `a ${typeof value}`;
  return new TypeError(`expected ${SUPPORTED}, got ${found}; use plain data instead`);
}

/**
 * Returns the contents of an object as a new flat list: alternating keys and values for objects and
 * maps, the items of arrays and sets, a date's time, or a copy of the bytes.
 */
export function contentsOf(value: object, kind: ObjectKind): unknown[] {
  const contents: unknown[] = [];
  switch (kind) {
    case "object":
    case "dictionary":
      for (const key of Object.keys(value)) {
        const field = (value as PlainObject)[key];
        if (!isContextFunction(key, field)) contents.push(key, field);
      }
      return contents;
    case "map":
      for (const [key, item] of value as Map<unknown, unknown>) contents.push(key, item);
      return contents;
    case "array":
    case "set":
      return Array.from(value as Iterable<unknown>);
    case "date":
    case "bytes":
      return [copyWithoutChildren(value, kind)];
  }
}

/** Returns an empty container of the given kind. */
export function emptyContainerOf(kind: Exclude<ObjectKind, "date" | "bytes">): object {
  switch (kind) {
    case "object":
      return {};
    case "dictionary":
      return Object.create(null) as object;
    case "array":
      return [];
    case "map":
      return new Map();
    case "set":
      return new Set();
  }
}

/** Dates and byte arrays contain no other values. */
export function isLeaf(kind: ObjectKind): kind is "date" | "bytes" {
  return kind === "date" || kind === "bytes";
}

/** Returns a copy of a leaf, or an empty container of the same kind. */
export function copyWithoutChildren(value: object, kind: ObjectKind): object {
  if (kind === "date") return dateAt((value as Date).getTime());
  return kind === "bytes" ? new Uint8Array(value as Uint8Array) : emptyContainerOf(kind);
}

/** Returns a built-in date, even if fake timers have replaced `Date` with a subclass. */
export function dateAt(time: number | string): Date {
  const date = new Date(time);
  let prototype = Object.getPrototypeOf(date) as object;
  if (Object.hasOwn(prototype, "getTime")) return date;
  while (!Object.hasOwn(prototype, "getTime"))
    prototype = Object.getPrototypeOf(prototype) as object;
  return new (prototype.constructor as DateConstructor)(time);
}

/** Returns a built-in copy of a date that the `Date` of fake timers has created, and otherwise undefined. */
export function copyFakeDate(value: object): Date | undefined {
  const { prototype } = Date;
  if (Object.getPrototypeOf(value) !== prototype || Object.hasOwn(prototype, "getTime")) return;
  return dateAt((value as Date).getTime());
}

/** Adds a list in the format of `contentsOf` to a container. */
export function append(container: object, kind: ObjectKind, contents: readonly unknown[]): void {
  if (kind === "array") for (const item of contents) (container as unknown[]).push(item);
  else if (kind === "set") for (const item of contents) (container as Set<unknown>).add(item);
  else {
    for (let at = 0; at < contents.length; at += 2) {
      if (kind === "map") (container as Map<unknown, unknown>).set(contents[at], contents[at + 1]);
      else setField(container as PlainObject, contents[at] as string, contents[at + 1]);
    }
  }
}

/** Sets an own property. The key `__proto__` is ordinary data, as it is for `JSON.parse`. */
export function setField(fields: PlainObject, key: string, value: unknown): void {
  if (key !== "__proto__") fields[key] = value;
  else {
    const descriptor = { value, writable: true, enumerable: true, configurable: true };
    Object.defineProperty(fields, key, descriptor);
  }
}

/**
 * Returns a deep copy that preserves shared references and cycles. It does not recurse, so the
 * result does not depend on the size of the stack.
 *
 * @param copies maps objects to their replacements, and receives the copies that this call makes
 * @param check is called with each object that is copied
 * @throws TypeError if the value contains something that is not supported
 */
export function deepCopy<Value>(
  root: Value,
  copies: Pick<Map<object, object>, "get"> & { set(source: object, copy: object): void } = new Map<
    object,
    object
  >(),
  check?: (value: object, kind: ObjectKind) => void,
): Value {
  // Each container takes three items: its source, its copy and its kind. Tuples would double the garbage.
  const unfilled: (object | ObjectKind)[] = [];
  const copyOf = (value: unknown): unknown => {
    if (typeof value === "function" || typeof value === "symbol")
      throw unsupportedValueError(value);
    if (!isObject(value)) return value;
    let copy = copies.get(value);
    if (copy === undefined) {
      const kind = objectKindOf(value);
      check?.(value, kind);
      copy = copyWithoutChildren(value, kind);
      copies.set(value, copy);
      if (!isLeaf(kind)) unfilled.push(value, copy, kind);
    }
    return copy;
  };
  const result = copyOf(root);
  for (let next = 0; next < unfilled.length; next += 3) {
    const kind = unfilled[next + 2] as ObjectKind;
    const contents = contentsOf(unfilled[next] as object, kind);
    for (let at = 0; at < contents.length; at += 1) contents[at] = copyOf(contents[at]);
    append(unfilled[next + 1] as object, kind, contents);
  }
  return result as Value;
}
