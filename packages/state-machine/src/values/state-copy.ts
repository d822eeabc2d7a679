/**
 * Copies a state in short steps, with its shared references and cycles. A state holds only plain data,
 * so this is much faster than `deepCopy`, which has to check and convert the application's values.
 */
import type { Steps } from "@raftarium/node";
import { SegmentedMap } from "./segmented-map.ts";
import { STEP_WORK } from "./state-hash.ts";
import { copyWithoutChildren, isObject, objectKindOf, type PlainObject } from "./values.ts";

/** Receives the size of a large allocation that the next step makes at once. */
export type Announce = (bytes: number) => void;

/** The sizes of an item in V8: of an array, of a Map's table, and at most of a large object's. */
const [ITEM_BYTES, ENTRY_BYTES, PROPERTY_BYTES] = [8, 28, 96];
/** Copying this many bytes of a byte array counts as much work as copying one object. */
const BYTES_PER_WORK = 64;

/**
 * Copies a state that does not change meanwhile. An index of all objects would take a third of the
 * state's memory beside the two copies, so a first pass finds the few objects that need one.
 */
export function* copyFixedState(state: object, announce: Announce = () => {}): Steps<object> {
  const { indexed, large } = yield* surveyState(state, announce);
  const copier = new StateCopier(indexed, announce);
  for (const [object, bytes] of large) {
    announce(bytes);
    yield;
    copier.preserve(object);
  }
  return yield* copier.copy(state);
}

interface Survey {
  /** Maps each shared or large object to itself. */
  readonly indexed: SegmentedMap<object, object>;
  /** The large arrays and plain objects, and the size of each one's shallow copy. */
  readonly large: [object, number][];
}

/** Allocates little for each object, because V8 aborts a nearly full process that keeps collecting. */
function* surveyState(state: object, announce: Announce): Steps<Survey> {
  const survey: Survey = { indexed: new SegmentedMap(), large: [] };
  const seen = new SegmentedMap<object, true>();
  const pending: object[] = [state];
  const iterators: Iterator<unknown, undefined>[] = [];
  const addLarge = (object: object, bytes: number): void => {
    survey.indexed.set(object, object);
    survey.large.push([object, bytes]);
  };
  /** Returns the number of children that it has read. */
  const visit = (object: object): number => {
    const kind = objectKindOf(object);
    if (kind === "date" || kind === "bytes") return 0;
    if (kind === "map") iterators.push((object as Map<unknown, unknown>).keys());
    if (kind === "object" || kind === "dictionary") {
      let count = 0;
      for (const key in object) {
        const child = (object as PlainObject)[key];
        if (isObject(child)) pending.push(child);
        count += 1;
      }
      if (count >= STEP_WORK.value) addLarge(object, count * PROPERTY_BYTES);
      return count;
    }
    const items = object as unknown[];
    if (kind === "array" && items.length >= STEP_WORK.value)
      addLarge(object, items.length * ITEM_BYTES);
    if (kind !== "array" || items.length > 0) iterators.push(items.values());
    return 0;
  };
  for (let work = 0; pending.length + iterators.length > 0; work += 1) {
    if (work >= STEP_WORK.value) {
      work = 0;
      announce(ENTRY_BYTES * seen.predictGrowth(STEP_WORK.value));
      yield;
    }
    let value: unknown = pending.pop();
    if (value === undefined) {
      const step = iterators.at(-1)!.next();
      if (step.done === true) iterators.pop();
      value = step.value;
    }
    if (!isObject(value)) continue;
    if (seen.get(value) !== undefined) survey.indexed.set(value, value);
    else {
      seen.add(value, true);
      work += visit(value);
    }
  }
  return survey;
}

/** Copies the state as it was at the first step, while commands continue to change it. */
export class StateCopier {
  /** The copy of each indexed object, or that object itself until its copy has begun. */
  readonly #copies: SegmentedMap<object, object>;
  readonly #isFixed: boolean;
  readonly #announce: Announce | undefined;
  /** The shallow copies of objects and arrays, which still refer to the original's children. */
  readonly #shallow: object[] = [];
  /** The remaining work for large containers. Each item yields, with true to end the step. */
  readonly #fills: Iterator<boolean>[] = [];
  #work = 0;

  /** @param indexed if the state does not change, the only objects that can be reached twice */
  constructor(indexed?: SegmentedMap<object, object>, announce?: Announce) {
    this.#copies = indexed ?? new SegmentedMap();
    this.#isFixed = indexed !== undefined;
    this.#announce = announce;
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
    for (this.#work = 0; this.#work < STEP_WORK.value; this.#work += 1) {
      const copy = this.#shallow.pop();
      if (copy !== undefined) this.#copyChildren(copy as PlainObject);
      else if (this.#fills.length === 0) return true;
      else {
        const { done, value: endsStep } = this.#fills.at(-1)!.next();
        if (done === true) this.#fills.pop();
        else if (endsStep) break;
      }
    }
    return false;
  }

  #copyChildren(copy: PlainObject): void {
    const keys = Array.isArray(copy) ? null : Object.keys(copy);
    const count = keys?.length ?? (copy["length"] as number);
    if (count >= STEP_WORK.value) return void this.#fills.push(this.#replace(copy, keys, count));
    this.#work += count;
    for (let at = 0; at < count; at += 1) this.#copyChild(copy, keys?.[at] ?? at);
  }

  #copyChild(copy: PlainObject, key: string | number): void {
    const child = copy[key];
    if (isObject(child)) copy[key] = this.#copyOf(child);
  }

  #copyOf(value: unknown): unknown {
    if (!isObject(value)) return value;
    const known = this.#copies.get(value);
    if (known !== undefined && known !== value) return known;
    const copy = this.#begin(value);
    if (known !== undefined) this.#copies.set(value, copy);
    else if (!this.#isFixed) this.#copies.add(value, copy);
    return copy;
  }

  /** Reads an object at once, and schedules the copying of its children. */
  #begin(source: object): object {
    const kind = objectKindOf(source);
    if (kind === "object") return this.#schedule({ ...source });
    if (kind === "array") return this.#schedule((source as unknown[]).slice());
    const copy = copyWithoutChildren(source, kind);
    if (kind === "dictionary") return this.#schedule(Object.assign(copy, source));
    if (kind === "bytes") this.#work += (source as Uint8Array).length / BYTES_PER_WORK;
    if (kind === "date" || kind === "bytes") return copy;
    const collection = source as Map<unknown, unknown>;
    const read = (items: IterableIterator<unknown>): IterableIterator<unknown> =>
      this.#isFixed ? items : [...items].values();
    const keys = kind === "map" ? read(collection.keys()) : null;
    this.#fills.push(this.#fill(copy as Set<unknown>, keys, read(collection.values())));
    return copy;
  }

  #schedule(copy: object): object {
    this.#shallow.push(copy);
    return copy;
  }

  *#replace(copy: PlainObject, keys: string[] | null, count: number): Generator<boolean> {
    for (let at = 0; at < count; at += 1) {
      this.#copyChild(copy, keys?.[at] ?? at);
      yield false;
    }
  }

  *#fill(
    copy: Map<unknown, unknown> | Set<unknown>,
    keys: Iterator<unknown> | null,
    values: Iterable<unknown>,
  ): Generator<boolean> {
    for (const value of values) {
      if (copy instanceof Set) copy.add(this.#copyOf(value));
      else copy.set(this.#copyOf(keys!.next().value), this.#copyOf(value));
      // V8 doubles a full table, whose capacity is a power of two.
      const { size } = copy;
      const grows = size >= STEP_WORK.value && (size & (size - 1)) === 0;
      if (grows) this.#announce?.(2 * size * ENTRY_BYTES);
      yield grows;
    }
  }
}
