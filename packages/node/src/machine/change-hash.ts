/**
 * Hashes what a command changed. The hash is a sum over the changed values and their paths in the
 * state, so the order of the writes does not matter. Its cost is proportional to the new data.
 *
 * Changing an object in place and replacing it with a changed copy give the same hash. This is a
 * limitation if the state has another reference to the object, because the two results then differ.
 *
 * Checkpoints in the log hold these hashes, so no release may change how they are computed.
 */
/* oxlint-disable no-restricted-globals -- Dates are data here, and the clock is never read. */
import { crc32c } from "@raftarium/bytes";
import { contentsOf, isLeaf, isObject, objectKindOf, type PlainObject } from "./values.ts";

/** Stands for the value of a key that does not exist. */
export const ABSENT_VALUE = Symbol("absent");

/** An object of the state, and the hash of the path on which the command reached it. */
export interface ObjectAtPath {
  readonly base: object;
  readonly path: number;
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e37_79b1);
  return (Math.imul(product ^ (product >>> 15), 0x85eb_ca6b) + 0x6b43_a9b5) | 0;
}

function mixText(hash: number, text: string): number {
  let sum = hash;
  for (let at = 0; at < text.length; at += 1) {
    sum = Math.imul(sum ^ text.charCodeAt(at), 0x0100_0193);
  }
  return mix(sum, text.length);
}

/** Mixes a key or a primitive value into a hash. All objects hash to the same value. */
export function extendHash(hash: number, value: unknown): number {
  if (typeof value === "string") return mixText(mix(hash, 1), value);
  if (typeof value === "number" && Object.is(value, value | 0)) return mix(mix(hash, 2), value);
  const text = isObject(value) ? "" : Object.is(value, -0) ? "-0" : String(value);
  return mixText(mixText(hash, typeof value), text);
}

export class ChangeHash {
  sum = 0;
  readonly #locate: (value: object) => ObjectAtPath | undefined;
  readonly #hasWrites: (base: object) => boolean;
  /** The path of each new object that was hashed. */
  #seen: Map<object, number> | null = null;

  /**
   * @param locate returns undefined for a new object
   * @param hasWrites returns true for an object of the state that the command has written to
   */
  constructor(
    locate: (value: object) => ObjectAtPath | undefined,
    hasWrites: (base: object) => boolean,
  ) {
    this.#locate = locate;
    this.#hasWrites = hasWrites;
  }

  /**
   * Adds a change to the hash: the value at `path` changes from `before`, which is part of the
   * state, to `after`.
   */
  add(path: number, before: unknown, after: unknown): void {
    if (!isObject(after)) {
      if (!Object.is(before, after)) this.#count(extendHash(path, after));
      return;
    }
    // Use a work list instead of recursion, because the stack limit differs between replicas.
    const changes: [number, unknown, object][] = [[path, before, after]];
    for (const change of changes) {
      this.#addObject(...change, (at, old, value) => {
        if (isObject(value)) changes.push([at, old, value]);
        else this.add(at, old, value);
      });
    }
  }

  #count(hash: number): void {
    this.sum = (this.sum + hash) | 0;
  }

  #addObject(path: number, before: unknown, after: object, add: ChangeHash["add"]): void {
    const located = this.#locate(after);
    if (located !== undefined && located.base === before) return;
    const known = located?.path ?? this.#seen?.get(after);
    if (known !== undefined) return this.#count(mix(mix(path, located ? 3 : 5), known));
    (this.#seen ??= new Map()).set(after, path);
    const kind = objectKindOf(after);
    if (isLeaf(kind)) return this.#count(mix(path, hashOfLeaf(after)));
    // If the command wrote to the replaced object, those writes are already in the hash. The new
    // object is then hashed in full, because even an equal copy undoes them.
    const isComparable =
      isObject(before) && objectKindOf(before) === kind && !this.#hasWrites(before);
    const old = isComparable ? before : null;
    if (kind === "map" || kind === "set") {
      // The order of the entries is part of the state.
      this.#count(mixText(path, kind));
      for (const [at, item] of contentsOf(after, kind).entries())
        add(extendHash(path, at), ABSENT_VALUE, item);
      return;
    }
    if (old === null) this.#count(mixText(path, kind));
    if (kind === "array") {
      const [items, earlier] = [after as unknown[], (old ?? []) as unknown[]];
      add(extendHash(path, "length"), old === null ? ABSENT_VALUE : earlier.length, items.length);
      for (const [at, item] of items.entries()) {
        add(extendHash(path, at), at < earlier.length ? earlier[at] : ABSENT_VALUE, item);
      }
      return;
    }
    for (const key of Object.keys(after)) {
      const earlier =
        old !== null && Object.hasOwn(old, key) ? (old as PlainObject)[key] : ABSENT_VALUE;
      add(extendHash(path, key), earlier, (after as PlainObject)[key]);
    }
    for (const key of old === null ? [] : Object.keys(old)) {
      if (!Object.hasOwn(after, key)) add(extendHash(path, key), null, ABSENT_VALUE);
    }
  }
}

export function hashOfLeaf(leaf: object): number {
  return ArrayBuffer.isView(leaf)
    ? crc32c(leaf as Uint8Array)
    : extendHash(4, (leaf as Date).getTime());
}
