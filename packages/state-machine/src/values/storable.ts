/** Finds the values that the state could hold only in a changed form. They are rejected from cluster version 4. */
import { isContextFunction } from "../context.ts";
import { formatValue } from "./display.ts";
import { hasOwnProperties, isLongPlainArray } from "./long-arrays.ts";
import { deepCopy, isLeaf, isObject, objectKindOrNull, unsupportedValueError } from "./values.ts";
import type { ObjectKind } from "./values.ts";

/** Describes what a copy of the object itself would lack, with the remedy. Returns null if it lacks nothing. */
export function findLoss(value: object, kind: ObjectKind, checksLongBytes: boolean): string | null {
  if (kind === "bytes") return findLossOfBytes(value as Uint8Array, checksLongBytes);
  if (kind === "array" && isLongPlainArray(value as unknown[])) return null;
  // Without symbols, both functions list the same keys, but `Reflect.ownKeys` is ten times slower.
  const hasSymbols = Object.getOwnPropertySymbols(value).length > 0;
  const keys = hasSymbols ? Reflect.ownKeys(value) : Object.getOwnPropertyNames(value);
  if (kind === "array") {
    // An array lists its indexes first, then its length, and then any other keys.
    const indexCount = keys.lastIndexOf("length");
    if (indexCount < keys.length - 1)
      return `an array with the property ${String(keys[indexCount + 1])}, which would be lost; store [...array]`;
    if (indexCount < (value as unknown[]).length)
      return "an array with holes, which would become undefined; remove items with splice, or fill the holes";
    const { name } = value.constructor;
    return name === "Array"
      ? null
      : `an instance of ${name}, which would lose its class; store [...array]`;
  }
  for (const key of keys) {
    if (typeof key === "symbol") return `the key ${String(key)}, which would be lost; use a string`;
    if (kind !== "object" && kind !== "dictionary")
      return `a ${value.constructor.name} with the property ${key}, which would be lost; store it in a field of its own`;
    const descriptor = Object.getOwnPropertyDescriptor(value, key)!;
    if (!("value" in descriptor))
      return `the accessor ${key}, which would keep its first value; store the value, or compute it in a function`;
    if (descriptor.enumerable !== true)
      return `the non-enumerable property ${key}, which would be lost; assign it as an ordinary field`;
  }
  return null;
}

/** Listing the indexes of a longer byte array would take too long. Logged rejections depend on this limit. */
const LISTED_BYTES_MAX = 1024;

function findLossOfBytes(bytes: Uint8Array, checksLongBytes: boolean): string | null {
  if (bytes.constructor.name === "Buffer")
    return "a Buffer, which would lose its methods; store new Uint8Array(buffer) or a string";
  if (checksLongBytes && !hasOwnProperties(bytes)) return null;
  const key = bytes.length > LISTED_BYTES_MAX ? undefined : Object.keys(bytes)[bytes.length];
  if (key === undefined && !checksLongBytes) return null;
  const property = key === undefined ? "a property" : `the property ${key}`;
  return `a Uint8Array with ${property}, which would be lost; store it in a field of its own`;
}

/** A value and the way to it. Its path is formatted only for an error. */
interface Place {
  readonly value: unknown;
  readonly parent: Place | null;
  readonly key: unknown;
  readonly parentKind: ObjectKind | null;
}

/**
 * Checks everything that the state can reach. This is slow, so a command does it only after a finding.
 *
 * @param resolve returns the object to inspect in place of the given one
 * @throws TypeError that names the outermost value that cannot be stored as it is
 */
export function assertStorable(
  state: object,
  checksLongBytes: boolean,
  resolve = (value: object): object => value,
): void {
  const places: Place[] = [{ value: state, parent: null, key: null, parentKind: null }];
  const visited = new Set<object>();
  for (const place of places) {
    const value = isObject(place.value) ? resolve(place.value) : null;
    if (value !== null && visited.has(value)) continue;
    const kind = value && objectKindOrNull(value);
    if (value === null || kind === null) refuse(place, unsupportedValueError(place.value).message);
    const loss = findLoss(value, kind, checksLongBytes);
    if (loss !== null) refuse(place, `expected plain data, got ${loss}`);
    visited.add(value);
    const visit = (child: unknown, key: unknown): void => {
      if (isObject(child) || typeof child === "function" || typeof child === "symbol")
        places.push({ value: child, parent: place, key, parentKind: kind });
    };
    if (kind === "map") {
      for (const [key, child] of value as Map<unknown, unknown>) {
        visit(key, MAP_KEY);
        visit(child, key);
      }
    } else if (kind === "array" || kind === "set") [...(value as unknown[])].forEach(visit);
    else if (!isLeaf(kind)) {
      for (const [key, child] of Object.entries(value))
        if (!isContextFunction(key, child)) visit(child, key);
    }
  }
}

/** Copies a whole state. @throws TypeError as `assertStorable` does */
export function copyExactly(state: object, checksLongBytes: boolean): object {
  try {
    return deepCopy(state, undefined, (value, kind) => refuseLoss(value, kind, checksLongBytes));
  } catch (error) {
    assertStorable(state, checksLongBytes);
    throw error;
  }
}

/** @throws TypeError if a copy of the object itself would lack something */
export function refuseLoss(value: object, kind: ObjectKind, checksLongBytes: boolean): void {
  const loss = findLoss(value, kind, checksLongBytes);
  if (loss !== null) throw new TypeError(`expected plain data, got ${loss}`);
}

const MAP_KEY = Symbol("key");
/** A rejection's message is cut off, and must keep its remedy. */
export const PATH_CHARACTERS_MAX = 300;

function refuse(place: Place, problem: string): never {
  let path = "";
  for (let each = place; each.parent !== null; each = each.parent)
    path = formatStep(each.key, each.parentKind) + path;
  throw new TypeError(`cannot store state${path.slice(0, PATH_CHARACTERS_MAX)}: ${problem}`);
}

/** Returns the part of a path that leads to a child, such as `.get("ann")`. */
export function formatStep(key: unknown, parentKind: ObjectKind | null): string {
  if (parentKind === "map") return key === MAP_KEY ? ".keys()" : `.get(${formatValue(key)})`;
  return typeof key === "number" ? `[${key}]` : `.${key as string}`;
}
