/**
 * Checks a long array without listing its keys, which takes ten times as long as copying it. JavaScript
 * cannot list only the keys that are not indexes, but `node:util` can.
 */

type Inspect = (value: unknown, options: object) => string;

interface Util {
  readonly inspect: Inspect;
  readonly isDeepStrictEqual: (first: unknown, second: unknown) => boolean;
}

interface Host {
  readonly process?: { getBuiltinModule?(name: "node:util"): Util | undefined };
}

const findUtil = (): Util | undefined =>
  (globalThis as Host).process?.getBuiltinModule?.("node:util");

/** `inspect` has a fixed cost, which a shorter array does not repay. */
const LENGTH_MIN = 256;

/** These options show every property and no item, and tell a proxy from its target. */
const OPTIONS = {
  showHidden: true,
  showProxy: true,
  maxArrayLength: 0,
  depth: 0,
  customInspect: false,
  getters: false,
};

/** Null if the runtime has no `inspect` that shows hidden properties, and undefined until it is needed. */
let inspect: Inspect | null | undefined;

/**
 * Returns true only for a long, ordinary array that has neither holes nor further properties. False
 * proves nothing, so replicas reach the same verdict in every runtime.
 */
export function isLongPlainArray(array: readonly unknown[]): boolean {
  if (array.length < LENGTH_MIN || Object.getPrototypeOf(array) !== Array.prototype) return false;
  if (inspect === undefined) inspect = findInspect();
  if (inspect === null || !looksBare(array, inspect)) return false;
  for (let at = 0; at < array.length; at += 1) if (!(at in array)) return false;
  return true;
}

/** Returns true only for a long byte array without further properties. False proves nothing. */
export function isBareByteArray(bytes: Uint8Array): boolean {
  return (
    bytes.length >= LENGTH_MIN && findUtil()?.isDeepStrictEqual(bytes, bytes.subarray()) === true
  );
}

/** Compares with a new array, so that the format of the text does not matter. */
function looksBare(array: readonly unknown[], show: Inspect): boolean {
  const bare: unknown[] = [];
  bare.length = array.length;
  try {
    return show(array, OPTIONS) === show(bare, OPTIONS);
  } catch {
    // `inspect` has read the class name of a further property's value, whose code threw.
    return false;
  }
}

function findInspect(): Inspect | null {
  const found = findUtil()?.inspect;
  if (found === undefined) return null;
  const probes = ["key", Symbol("key")].map((key) => Object.defineProperty([0], key, { value: 0 }));
  return probes.some((probe) => looksBare(probe, found)) ? null : found;
}
