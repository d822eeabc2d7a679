/**
 * Copies a state in short steps, with its shared references and cycles. A state holds only plain data,
 * so this is much faster than `deepCopy`, which has to check and convert the application's values.
 */
import type { Steps } from "@raftarium/node";
import { SegmentedMap } from "./segmented-map.ts";
import { STEP_WORK } from "./state-hash.ts";
import { copyWithoutChildren, isObject, objectKindOf, type PlainObject } from "./values.ts";

/** Copies the state as it was at the first step, while commands continue to change it. */
export class StateCopier {
  /** True as long as no object was reached twice. */
  isTree = true;
  readonly #copies: SegmentedMap<object, object> | null;
  /** The shallow copies of objects and arrays, which still refer to the original's children. */
  readonly #shallow: object[] = [];
  /** The remaining work for maps, sets and long arrays. Each step adds one item. */
  readonly #fills: Steps<void>[] = [];

  /** @param isFixedTree true if the state neither shares objects nor changes, which halves the cost */
  constructor(isFixedTree = false) {
    this.#copies = isFixedTree ? null : new SegmentedMap();
  }

  /** Must be called before an object of the state changes. */
  preserve(object: object): void {
    this.#copyOf(object);
  }

  *copy(state: object): Steps<object> {
    const root = this.#copyOf(state) as object;
    while (!this.#step()) yield;
    return root;
  }

  /** Returns true when the copy is complete. */
  #step(): boolean {
    for (let work = 0; work < STEP_WORK.value; work += 1) {
      const copy = this.#shallow.pop();
      if (copy !== undefined) work += this.#copyChildren(copy);
      else if (this.#fills.length === 0) return true;
      else if (this.#fills.at(-1)!.next().done === true) this.#fills.pop();
    }
    return false;
  }

  /** Returns the number of children. */
  #copyChildren(copy: object): number {
    if (Array.isArray(copy)) {
      for (let at = 0; at < copy.length; at += 1) copy[at] = this.#copyOf(copy[at]);
      return copy.length;
    }
    const keys = Object.keys(copy);
    for (const key of keys) {
      const child = (copy as PlainObject)[key];
      if (isObject(child)) (copy as PlainObject)[key] = this.#copyOf(child);
    }
    return keys.length;
  }

  #copyOf(value: unknown): unknown {
    if (!isObject(value)) return value;
    if (this.#copies === null) return this.#begin(value);
    let copy = this.#copies.get(value);
    if (copy === undefined) {
      copy = this.#begin(value);
      this.#copies.add(value, copy);
    } else this.isTree = false;
    return copy;
  }

  /** Reads an object at once, and schedules the copying of its children. */
  #begin(source: object): object {
    const kind = objectKindOf(source);
    if (kind === "object") return this.#schedule({ ...source });
    if (Array.isArray(source) && source.length < STEP_WORK.value)
      return this.#schedule(source.slice());
    const copy = copyWithoutChildren(source, kind);
    if (kind === "dictionary") return this.#schedule(Object.assign(copy, source));
    if (kind === "date" || kind === "bytes") return copy;
    const collection = source as Map<unknown, unknown>;
    const keys = kind === "map" ? [...collection.keys()] : [];
    this.#fills.push(this.#fill(copy, keys, [...collection.values()]));
    return copy;
  }

  #schedule(copy: object): object {
    this.#shallow.push(copy);
    return copy;
  }

  *#fill(copy: object, keys: unknown[], values: unknown[]): Steps<void> {
    for (let at = 0; at < values.length; at += 1) {
      const value = this.#copyOf(values[at]);
      if (copy instanceof Map) copy.set(this.#copyOf(keys[at]), value);
      else if (copy instanceof Set) copy.add(value);
      else (copy as unknown[]).push(value);
      yield;
    }
  }
}
