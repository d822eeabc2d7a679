/** The check of stored values at cluster version 1. Logged rejections depend on its exact cases and texts. */
import { classNameOf, unsupportedValueError, type ObjectKind } from "../values/values.ts";

function refuse(found: string): never {
  throw new TypeError(`expected plain data, got ${found}, which the state cannot hold`);
}

/**
 * Checks that an object can be copied without loss.
 *
 * @throws TypeError if the object has something that a copy would lack, such as an accessor, a
 *   symbol key or array holes.
 */
export function assertLosslessCopy(value: object, kind: ObjectKind): void {
  if (kind === "array" && classNameOf(value) !== "Array") throw unsupportedValueError(value);
  // Listing the indexes of a byte array would take much longer than copying it.
  if (kind === "bytes") return;
  const keys = Reflect.ownKeys(value);
  if (kind === "array") {
    // An array lists its indexes first, then its length, and then any other keys.
    if (keys.at(-1) !== "length") refuse(`an array with the property ${String(keys.at(-1))}`);
    if (keys.length <= (value as unknown[]).length) refuse("an array with holes");
    return;
  }
  for (const key of keys) {
    if (kind !== "object" && kind !== "dictionary") {
      refuse(`a ${classNameOf(value)} with the property ${String(key)}`);
    }
    if (typeof key === "symbol") refuse(`the key ${String(key)}`);
    const descriptor = Object.getOwnPropertyDescriptor(value, key)!;
    if (!("value" in descriptor)) refuse(`the accessor ${key}`);
    if (descriptor.enumerable !== true) refuse(`the non-enumerable property ${key}`);
  }
}
