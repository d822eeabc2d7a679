/**
 * Checks a long array without listing its keys, which takes ten times as long as copying it. JavaScript
 * cannot list only the keys that are not indexes, but Node.js's `util.inspect` can.
 */

type Inspect = (value: unknown, options: object) => string;

interface Host {
  readonly process?: { getBuiltinModule?(name: "node:util"): { inspect: Inspect } | undefined };
}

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

/** Returns true if a byte array has a property besides its items. */
export function hasOwnProperties(bytes: Uint8Array): boolean {
  if (inspect === undefined) inspect = findInspect();
  if (inspect === null || bytes.length < LENGTH_MIN)
    return Reflect.ownKeys(bytes).length > bytes.length;
  return !looksAlike(bytes, new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length), inspect);
}

function looksBare(array: readonly unknown[], show: Inspect): boolean {
  const bare: unknown[] = [];
  bare.length = array.length;
  return looksAlike(array, bare, show);
}

/** Compares with a new array, so that the format of the text does not matter. */
function looksAlike(array: object, bare: object, show: Inspect): boolean {
  try {
    return show(array, OPTIONS) === show(bare, OPTIONS);
  } catch {
    // `inspect` has read the class name of a further property's value, whose code threw.
    return false;
  }
}

function findInspect(): Inspect | null {
  const found = (globalThis as Host).process?.getBuiltinModule?.("node:util")?.inspect;
  if (found === undefined) return null;
  const probes = ["key", Symbol("key")].map((key) => Object.defineProperty([0], key, { value: 0 }));
  return probes.some((probe) => looksBare(probe, found)) ? null : found;
}
