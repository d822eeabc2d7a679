/**
 * Hashes the value of a state, in short steps. The order of the entries of an array, a Map or a Set is
 * part of the value. The order of an object's fields is not, and neither is it whether two equal
 * objects are the same object, unless the state contains a cycle.
 *
 * The log stores these hashes, so a change to this function needs a new cluster version.
 */
/* oxlint-disable no-restricted-globals -- Dates are data here, and the clock is never read. */
import { crc32c } from "@raftarium/bytes";
import { knob } from "@raftarium/knobs";
import type { Steps } from "@raftarium/node";
import { isContextFunction } from "../context.ts";
import {
  isObject,
  objectKindOf,
  unsupportedValueError,
  type ObjectKind,
  type PlainObject,
} from "./values.ts";

/** The work of one step. A unit of work is one value, or 32 bytes of a long one. */
export const STEP_WORK = knob("stateHash.stepWork", 16_384, [4, 32]);
/**
 * Cheaper objects are hashed again for each reference, because caching every object would stall. The
 * hash of a state with a cycle depends on this value.
 */
const CACHED_WORK_MIN = knob("stateHash.cachedWorkMin", 256, [2, 8]);

type Check = (object: object, kind: ObjectKind) => void;

/** A shallow copy of an object. */
interface Contents {
  /** The hash of its kind and its field names, or of all of a date or a byte array. */
  readonly hash: number;
  readonly values: readonly unknown[];
  /** The work that the copy took. */
  readonly work: number;
}

/** An object whose values are being hashed. */
interface Frame {
  readonly object: object;
  readonly values: readonly unknown[];
  /** The hash of the positions that lead from the root to the object. */
  readonly path: number;
  readonly startWork: number;
  position: number;
  hash: number;
  isKnown: boolean;
}

/** Hashes the state as it was at the first step, while commands continue to change it. */
export class StateHasher {
  readonly #preserved = new Map<object, Contents>();
  /** The hashes of costly objects, and the paths of unfinished ones, which stand for them in a cycle. */
  readonly #known = new Map<object, number>();
  readonly #stack: Frame[] = [];
  #work = 0;
  /** The fields of the last object. Most of its neighbors have the same ones. */
  #shape = shapeOf([]);
  readonly #check: Check | undefined;

  /** @param check is called with each object before it is read */
  constructor(check?: Check) {
    this.#check = check;
  }

  /** Must be called before an object of the state changes. */
  preserve(object: object): void {
    if (!this.#preserved.has(object)) this.#preserved.set(object, this.#copy(object));
  }

  /** @throws TypeError if the state contains a value that is not supported */
  *hash(state: object): Steps<number> {
    const root = this.#enter(state, 0);
    while (!this.#step()) yield;
    return root.hash >>> 0;
  }

  /** Returns true when the hash is complete. A recursion could overflow the stack. */
  #step(): boolean {
    const endWork = this.#work + STEP_WORK.value;
    for (let frame = this.#stack.at(-1); frame !== undefined; this.#work += 1) {
      if (this.#work >= endWork) return false;
      frame = frame.position < frame.values.length ? this.#addNextValue(frame) : this.#leave(frame);
    }
    return true;
  }

  /** Returns the frame with which to continue. */
  #addNextValue(frame: Frame): Frame {
    const value = frame.values[frame.position];
    frame.position += 1;
    if (!isObject(value)) {
      if (typeof value === "string") this.#work += value.length >>> 5;
      frame.hash = mixPrimitive(frame.hash, value);
      return frame;
    }
    if (!frame.isKnown) this.#known.set(frame.object, frame.path);
    frame.isKnown = true;
    const known = this.#known.get(value);
    if (known === undefined) return this.#enter(value, mix(frame.path, frame.position));
    frame.hash = mix(frame.hash, known);
    return frame;
  }

  #enter(object: object, path: number): Frame {
    const contents = this.#preserved.get(object) ?? this.#copy(object);
    const { hash, values, work } = contents;
    // A later write to a large object must not copy it again.
    if (work >= STEP_WORK.value) this.#preserved.set(object, contents);
    const startWork = this.#work;
    const frame = { object, values, path, startWork, position: 0, hash, isKnown: false };
    this.#work += work;
    this.#stack.push(frame);
    return frame;
  }

  #leave({ object, hash, startWork, isKnown }: Frame): Frame | undefined {
    if (this.#work - startWork >= CACHED_WORK_MIN.value) this.#known.set(object, hash);
    else if (isKnown) this.#known.delete(object);
    this.#stack.pop();
    const parent = this.#stack.at(-1);
    if (parent !== undefined) parent.hash = mix(parent.hash, hash);
    return parent;
  }

  #copy(object: object): Contents {
    const kind = objectKindOf(object);
    this.#check?.(object, kind);
    const hash = mixText(0, kind);
    switch (kind) {
      case "object":
      case "dictionary": {
        // Only the application's own objects, which are checked, can be copies of a context.
        const keys = this.#check === undefined ? Object.keys(object) : listDataKeys(object);
        const last = this.#shape.keys;
        const isSame = keys.length === last.length && keys.every((key, at) => key === last[at]);
        if (!isSame) this.#shape = shapeOf(keys);
        const values = this.#shape.sorted.map((key) => (object as PlainObject)[key]);
        return { hash: mix(hash, this.#shape.hash), values, work: values.length };
      }
      case "map": {
        // V8 copies the keys and the values of a Map many times faster than its entries.
        const map = object as Map<unknown, unknown>;
        const lists = [[...map.keys()], [...map.values()]];
        // These lists never change, so large ones serve as their own copies.
        for (const values of map.size >= STEP_WORK.value ? lists : []) {
          this.#preserved.set(values, { hash: mixText(0, "array"), values, work: map.size });
        }
        return { hash, values: lists, work: map.size };
      }
      case "array":
      case "set": {
        const values = [...(object as Iterable<unknown>)];
        return { hash, values, work: values.length };
      }
      case "date":
        return { hash, values: [(object as Date).getTime()], work: 0 };
      case "bytes": {
        const bytes = object as Uint8Array;
        return { hash: mix(hash, crc32c(bytes)), values: [], work: bytes.length >>> 5 };
      }
    }
  }
}

const listDataKeys = (object: object): string[] =>
  Object.keys(object).filter((key) => !isContextFunction(key, (object as PlainObject)[key]));

function shapeOf(keys: string[]): { keys: string[]; sorted: string[]; hash: number } {
  const sorted = keys.toSorted();
  return { keys, sorted, hash: sorted.reduce((hash, key) => mixText(hash, key), 0) };
}

/** The arguments play different parts, so that swapping a parent and its child changes the hash. */
function mix(hash: number, value: number): number {
  const product = Math.imul(Math.imul(hash, 0xcc9e_2d51) ^ value, 0x9e37_79b1);
  const scrambled = Math.imul(product ^ (product >>> 15), 0x85eb_ca6b);
  return ((scrambled ^ (scrambled >>> 13)) + 0x6b43_a9b5) | 0;
}

function mixText(hash: number, text: string): number {
  let sum = hash;
  for (let at = 0; at < text.length; at += 1) {
    sum = Math.imul(sum ^ text.charCodeAt(at), 0x0100_0193);
  }
  return mix(sum, text.length);
}

const numberBits = /* @__PURE__ */ new DataView(/* @__PURE__ */ new ArrayBuffer(8));

function mixPrimitive(hash: number, value: unknown): number {
  if (typeof value === "string") return mixText(mix(hash, 1), value);
  // NaN has many bit patterns, so it is hashed as text.
  if (typeof value === "number" && !Number.isNaN(value)) {
    numberBits.setFloat64(0, value);
    return mix(mix(mix(hash, 2), numberBits.getInt32(0)), numberBits.getInt32(4));
  }
  if (typeof value === "function" || typeof value === "symbol") throw unsupportedValueError(value);
  return mixText(mix(hash, 3), String(value));
}
