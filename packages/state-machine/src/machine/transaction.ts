/**
 * Makes a command atomic. The application changes drafts: proxies that behave like the state but
 * only record their changes. `commit` writes the changes to the state, so a command that throws, and
 * any query, leaves the state untouched.
 *
 * The cost is proportional to what a command touches. Immer and similar libraries copy every changed
 * container, which takes milliseconds per command for a Map of 100,000 entries. Each object keeps its
 * draft for later commands, because creating drafts, or finding them in a Map, would dominate a scan.
 */
import { compareBytes } from "@raftarium/bytes";
import { createFastMethods, type DraftedArray } from "./array-methods.ts";
import { ArrayWrites } from "./array-writes.ts";
import { assertStorable, findLoss } from "./storable.ts";
import {
  assertLosslessCopy,
  deepCopy,
  isLeaf,
  isObject,
  objectKindOf,
  setField,
  copyWithoutChildren,
  type PlainObject,
  type ObjectKind,
} from "./values.ts";

type Adopt = (value: unknown) => unknown;

/** The key under which a proxy reveals its draft. */
const DRAFT = Symbol("draft");

abstract class Draft<Base extends object = object> {
  readonly transactions: TransactionRunner;
  readonly base: Base;
  /** The proxy that the application gets in place of `base`. */
  view!: object;
  /** The number of the last transaction that reached this object. */
  reachedIn = 0;

  constructor(transactions: TransactionRunner, base: Base) {
    this.transactions = transactions;
    this.base = base;
  }

  /** Returns a function that writes the changes to `base` and cannot fail, or null if there are none. */
  abstract prepare(adopt: Adopt): (() => void) | null;
  /**
   * Commits the changes if they only replace one string or number, which needs no copy and cannot fail.
   * Returns whether `base` has changed, or null if the draft needs `prepare`.
   */
  commitOverwrite(_beforeWrite: (base: object) => void): boolean | null {
    return null;
  }
  /** Returns the changes in a form that can be compared with those of another run. */
  abstract listChanges(): unknown;
  /** Returns true if the commit would lose a change to this object itself. */
  isLossy(): boolean {
    return false;
  }
  /** Forgets the changes. */
  abstract reset(): void;
}

/** A constructor that returns its argument lets a subclass add a private field to any object. */
// oxlint-disable-next-line typescript/no-extraneous-class
class Returning {
  constructor(object: object) {
    return object;
  }
}

/** Links an object of the state to its draft. A WeakMap would make a scan ten times slower. */
class DraftLink extends Returning {
  readonly #draft: Draft;

  constructor(draft: Draft) {
    super(draft.base);
    this.#draft = draft;
  }

  static of(base: object): Draft | undefined {
    return #draft in base ? base.#draft : undefined;
  }
}

/** Runs the transactions of one replica, one at a time. */
export class TransactionRunner {
  /** True from cluster version 4: the state behaves as in plain JavaScript, or the commit fails. */
  isExact = true;
  #number = 0;
  /** The drafts that may have changes. */
  readonly #touched: Draft[] = [];
  /** The drafts of this transaction's dates and byte arrays, by both `base` and `view`. */
  #leaves: Map<object, Draft> | null = null;

  /** Starts a transaction, and returns the application's view of the state. */
  begin(state: object): object {
    // Discard any changes that the application made to a view that it kept after the last
    // transaction.
    this.end();
    this.#number += 1;
    return this.view(state);
  }

  /** Discards the changes that were not committed. */
  end(): void {
    this.#leaves = null;
    while (this.#touched.length > 0) this.#touched.pop()!.reset();
  }

  /** Returns the application's view of a value of the state. */
  view<Value>(value: Value): Value {
    if (!isObject(value)) return value;
    const draft = DraftLink.of(value) ?? this.#leaves?.get(value) ?? this.#create(value);
    draft.reachedIn = this.#number;
    return draft.view as Value;
  }

  /** Counts a value of the state as reached, as `view` does, but creates no draft. */
  reach(value: unknown): void {
    const draft = isObject(value) ? DraftLink.of(value) : undefined;
    if (draft !== undefined) draft.reachedIn = this.#number;
  }

  baseOf(value: unknown): unknown {
    return isObject(value) ? (this.#draftOf(value)?.base ?? value) : value;
  }

  touch(draft: Draft): void {
    this.#touched.push(draft);
  }

  /**
   * Writes all changes to the state. Returns false if there were none. New objects are
   * copied, so the state shares nothing with the application's variables.
   *
   * @param beforeWrite is called with each object of the state that is about to change
   * @param isStrict true for the rule of cluster version 1, which refuses a new object whose copy would lack something
   * @throws TypeError if a new value is not supported, in which case nothing is written
   */
  commit(state: object, beforeWrite: (base: object) => void, isStrict: boolean): boolean {
    const only = this.#touched.length === 1 ? this.#touched[0] : undefined;
    return only?.commitOverwrite(beforeWrite) ?? this.#commitAll(state, beforeWrite, isStrict);
  }

  #commitAll(state: object, beforeWrite: (base: object) => void, isStrict: boolean): boolean {
    let copies: Map<object, object> | null = null;
    let isLossy = this.isExact && this.#touched.some((draft) => draft.isLossy());
    const noteLoss = (value: object, kind: ObjectKind): void => {
      isLossy ||= findLoss(value, kind) !== null;
    };
    const check = this.isExact ? noteLoss : isStrict ? assertLosslessCopy : undefined;
    const adopt: Adopt = (value) => {
      if (typeof value === "string" || typeof value === "number") return value;
      const made = (copies ??= new Map<object, object>());
      const known = {
        get: (source: object) => this.#draftOf(source)?.base ?? made.get(source),
        set: (source: object, copy: object) => made.set(source, copy),
      };
      return deepCopy(value, known, check);
    };
    let writes: ((() => void) | null)[];
    try {
      writes = this.#touched.map((draft) => draft.prepare(adopt));
    } catch (error) {
      if (this.isExact) this.#assertStorable(state);
      throw error;
    }
    // A loss is harmless in an object that the command has removed from the state.
    if (isLossy) this.#assertStorable(state);
    let hasChanged = false;
    for (let at = 0; at < writes.length; at += 1) {
      const write = writes[at] ?? null;
      if (write === null) continue;
      beforeWrite(this.#touched[at]!.base);
      write();
      hasChanged = true;
    }
    return hasChanged;
  }

  /**
   * Returns a copy of the uncommitted changes, in which a number stands for each object of the state.
   *
   * @param numbers holds these numbers, so that the changes of two transactions can be compared
   */
  listChanges(numbers: Map<object, number>): unknown {
    const copies = new Map<object, object>();
    const get = (source: object): object | undefined => {
      const base = this.#draftOf(source)?.base;
      if (base === undefined) return copies.get(source);
      if (!numbers.has(base)) numbers.set(base, numbers.size);
      return { stored: numbers.get(base) };
    };
    const changes = this.#touched.map((draft) => [draft.view, draft.listChanges()]);
    return deepCopy(changes, { get, set: (source, copy) => copies.set(source, copy) });
  }

  /** Calls `visit` for each object that the transaction may have changed. */
  forEachChanged(visit: (base: object, view: object) => void): void {
    for (const draft of this.#touched)
      if (!(draft instanceof LeafDraft) || draft.prepare() !== null) visit(draft.base, draft.view);
  }

  /** Checks the state with its changes. It reads unchanged objects directly, to create few drafts. */
  #assertStorable(state: object): void {
    const views = new Map(this.#touched.map(({ base, view }) => [base, view]));
    assertStorable(state, (value) => {
      const base = this.baseOf(value) as object;
      return views.get(base) ?? base;
    });
  }

  /** Returns the draft of a view that this transaction has handed out. */
  readonly #draftOf = (view: object): Draft | undefined => {
    const draft = this.#leaves?.get(view) ?? (view as { [DRAFT]?: Draft })[DRAFT];
    const isOwn = draft?.transactions === this && draft.view === view;
    return isOwn && draft.reachedIn === this.#number ? draft : undefined;
  };

  #create(base: object): Draft {
    const kind = objectKindOf(base);
    if (isLeaf(kind)) {
      const leaf = new LeafDraft(this, base);
      leaf.view = copyWithoutChildren(base, kind);
      (this.#leaves ??= new Map()).set(base, leaf).set(leaf.view, leaf);
      this.touch(leaf);
      return leaf;
    }
    const draft = this.#createHandler(base, kind);
    draft.view = new Proxy(base, draft);
    void new DraftLink(draft);
    return draft;
  }

  #createHandler(base: object, kind: ObjectKind): DraftHandler<object> {
    if (kind === "array") return new ArrayDraft(this, base as unknown[]);
    if (kind === "map") return new MapDraft(this, base as Map<unknown, unknown>);
    if (kind === "set") return new SetDraft(this, base as Set<unknown>);
    return new ObjectDraft(this, base as PlainObject);
  }
}

/** Returns the object behind a proxy, even after its transaction. Any other object is returned as it is. */
export function unwrapDraft(value: object): object {
  const draft = (value as { [DRAFT]?: Draft })[DRAFT];
  return draft?.view === value ? draft.base : value;
}

/** A date or a byte array is copied when it is read, and compared at the commit. */
class LeafDraft extends Draft {
  prepare(): (() => void) | null {
    const { base, view } = this;
    const isSame =
      base instanceof Uint8Array
        ? compareBytes(base, view as Uint8Array) === 0
        : Object.is((view as Date).getTime(), (base as Date).getTime());
    if (isSame) return null;
    if (base instanceof Uint8Array) return () => base.set(view as Uint8Array);
    return () => (base as Date).setTime((view as Date).getTime());
  }

  listChanges(): unknown {
    return copyWithoutChildren(this.view, objectKindOf(this.base));
  }

  override isLossy(): boolean {
    return findLoss(this.view, this.base instanceof Uint8Array ? "bytes" : "date") !== null;
  }

  reset(): void {}
}

function refuse(action: string): never {
  throw new TypeError(`cannot ${action}: a snapshot would not preserve it; use plain data instead`);
}

/** The proxy traps that all drafts share. Together with the subclasses, they cover every write. */
abstract class DraftHandler<Base extends object>
  extends Draft<Base>
  implements ProxyHandler<object>
{
  set(_target: object, key: string | symbol, _value: unknown): boolean {
    return refuse(`set the property ${String(key)} here`);
  }

  defineProperty(target: object, key: string | symbol, descriptor: PropertyDescriptor): boolean {
    if (!("value" in descriptor)) refuse("define an accessor in the state");
    if (this.transactions.isExact && !(descriptor.enumerable ?? Object.hasOwn(this.view, key)))
      refuse(`define the non-enumerable property ${String(key)} in the state`);
    return this.set(target, key, descriptor.value);
  }

  preventExtensions(): boolean {
    return refuse("freeze or seal the state");
  }

  setPrototypeOf(): boolean {
    return refuse("change a prototype in the state");
  }
}

const dataProperty = (value: unknown): PropertyDescriptor => ({
  value,
  writable: true,
  enumerable: true,
  configurable: true,
});

/** The changes to an object, a Map or a Set. They preserve the insertion order of the keys. */
abstract class KeyedDraft<Base extends object> extends DraftHandler<Base> {
  /** The values that were set, or null if there is no change besides the overwrite. */
  #written: Map<unknown, unknown> | null = null;
  /**
   * The key of the only change, if that gives an existing key a string or a number, and otherwise null.
   * Such a command is common, and a Map would take much of its time. `#changes` moves it to `#written`.
   */
  #overwrittenKey: string | null = null;
  #overwrittenValue: string | number = 0;
  /** The keys of `base` that were deleted. A key that is also in `#written` was added again. */
  #deleted: Set<unknown> | null = null;
  protected sizeChange = 0;

  protected abstract baseHas(key: unknown): boolean;
  protected abstract baseGet(key: unknown): unknown;
  protected abstract baseKeys(): Iterable<unknown>;
  protected abstract baseSet(key: unknown, value: unknown): void;
  protected abstract baseDelete(key: unknown): void;

  #keepsBaseKey(key: unknown): boolean {
    return this.#deleted?.has(key) !== true && this.baseHas(this.transactions.baseOf(key));
  }

  #changes(): Map<unknown, unknown> {
    if (this.#written !== null) return this.#written;
    this.#written = new Map();
    if (this.#overwrittenKey === null) this.transactions.touch(this);
    else this.#written.set(this.#overwrittenKey, this.#overwrittenValue);
    this.#overwrittenKey = null;
    return this.#written;
  }

  get isChanged(): boolean {
    return this.#written !== null || this.#overwrittenKey !== null;
  }

  protected contains(key: unknown): boolean {
    return this.#written?.has(key) === true || this.#keepsBaseKey(key);
  }

  protected read(key: unknown): unknown {
    if (this.#overwrittenKey !== null && key === this.#overwrittenKey)
      return this.#overwrittenValue;
    if (this.#written?.has(key) === true) return this.#written.get(key);
    if (!this.#keepsBaseKey(key)) return undefined;
    return this.transactions.view(this.baseGet(this.transactions.baseOf(key)));
  }

  protected write(key: unknown, value: unknown): void {
    const isScalar = typeof value === "string" || typeof value === "number";
    if (!this.contains(key)) this.sizeChange += 1;
    else if (isScalar && typeof key === "string" && !this.isChanged) {
      this.transactions.touch(this);
      this.#overwrittenKey = key;
      this.#overwrittenValue = value;
      return;
    }
    this.#changes().set(key, value);
  }

  protected remove(key: unknown): boolean {
    if (!this.contains(key)) return false;
    this.sizeChange -= 1;
    this.#changes().delete(key);
    if (this.#keepsBaseKey(key)) (this.#deleted ??= new Set()).add(key);
    return true;
  }

  protected *keys(): Generator<unknown, undefined> {
    for (const baseKey of this.baseKeys()) {
      const key = this.transactions.view(baseKey);
      if (!this.isDeleted(key)) yield key;
    }
    yield* this.addedKeys();
  }

  protected isDeleted(key: unknown): boolean {
    return this.#deleted !== null && this.#deleted.has(key);
  }

  protected *addedKeys(): Generator<unknown, undefined> {
    if (!this.isChanged) return;
    for (const key of this.#changes().keys()) if (!this.#keepsBaseKey(key)) yield key;
  }

  listChanges(): unknown {
    return [this.#changes(), this.#deleted];
  }

  reset(): void {
    this.#written = null;
    this.#overwrittenKey = null;
    this.#overwrittenValue = 0;
    this.#deleted = null;
    this.sizeChange = 0;
  }

  override commitOverwrite(beforeWrite: (base: object) => void): boolean | null {
    const key = this.#overwrittenKey;
    if (key === null) return null;
    if (Object.is(this.baseGet(key), this.#overwrittenValue)) return false;
    beforeWrite(this.base);
    this.baseSet(key, this.#overwrittenValue);
    return true;
  }

  prepare(adopt: Adopt): (() => void) | null {
    const written: unknown[] = [];
    let isSame = this.#deleted === null && this.sizeChange === 0;
    this.#changes().forEach((value, key) => {
      const baseKey = adopt(key);
      const stored = adopt(value);
      written.push(baseKey, stored);
      isSame &&= Object.is(this.baseGet(baseKey), stored);
    });
    if (isSame) return null;
    return () => {
      this.#deleted?.forEach((key) => this.baseDelete(this.transactions.baseOf(key)));
      for (let at = 0; at < written.length; at += 2) this.baseSet(written[at], written[at + 1]);
    };
  }
}

class ObjectDraft extends KeyedDraft<PlainObject> {
  protected baseHas(key: unknown): boolean {
    return Object.hasOwn(this.base, key as string);
  }

  protected baseGet(key: unknown): unknown {
    return this.base[key as string];
  }

  protected baseKeys(): string[] {
    return Object.keys(this.base);
  }

  protected baseSet(key: unknown, value: unknown): void {
    setField(this.base, key as string, value);
  }

  protected baseDelete(key: unknown): void {
    Reflect.deleteProperty(this.base, key as string);
  }

  get(target: object, key: string | symbol): unknown {
    if (key === DRAFT) return this;
    if (!this.isChanged) {
      // Fast path: a scan mostly reads primitive values.
      const own = (target as PlainObject)[key as string];
      if (typeof own === "number" || typeof own === "string" || typeof own === "boolean")
        return own;
    }
    const value = this.read(key);
    if (value !== undefined || this.contains(key)) return value;
    // Hiding `__proto__` keeps a command's keys from reaching Object.prototype.
    return key === "__proto__" ? undefined : this.#inherited()[key];
  }

  override set(target: object, key: string | symbol, value: unknown): boolean {
    if (typeof key === "symbol") return super.set(target, key, value);
    this.write(key, value);
    return true;
  }

  has(_target: object, key: string | symbol): boolean {
    return this.contains(key) || key in this.#inherited();
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    this.remove(key);
    return true;
  }

  ownKeys(): string[] {
    if (!this.isChanged) return this.baseKeys();
    // A real object puts integer keys first, in ascending order.
    return Object.keys(Object.fromEntries(Array.from(this.keys(), (key) => [key, true])) as object);
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    return this.contains(key) ? dataProperty(this.read(key)) : undefined;
  }

  #inherited(): Record<string | symbol, unknown> {
    return (Object.getPrototypeOf(this.base) ?? Object.create(null)) as Record<symbol, unknown>;
  }
}

type Visitor = (value: unknown, key: unknown, collection: object) => void;

/** The methods that Map and Set share. In a Set, each key is its own value. */
abstract class CollectionDraft<
  Base extends Map<unknown, unknown> | Set<unknown>,
> extends KeyedDraft<Base> {
  protected baseHas(key: unknown): boolean {
    return this.base.has(key);
  }

  protected baseKeys(): Iterable<unknown> {
    return this.base.keys();
  }

  protected baseDelete(key: unknown): void {
    this.base.delete(key);
  }

  /** Hides a generator's `return`, with which `break` or destructuring would end the iteration. */
  protected resumable(iterator: Iterator<unknown>): Iterator<unknown> {
    if (!this.transactions.isExact) return iterator;
    const resumable = Object.create(ITERATOR_PROTOTYPE) as Iterator<unknown>;
    resumable.next = () => iterator.next();
    return resumable;
  }

  protected *entries(): IterableIterator<[unknown, unknown]> {
    for (const key of this.keys()) yield [key, this.read(key)];
  }

  protected *values(): IterableIterator<unknown> {
    for (const key of this.keys()) yield this.read(key);
  }

  get(_target: object, name: string | symbol, view: object): unknown {
    switch (name) {
      case DRAFT:
        return this;
      case "size":
        return this.base.size + this.sizeChange;
      case "has":
        return (key: unknown) => this.contains(key);
      case "delete":
        return (key: unknown) => this.remove(key);
      case "clear":
        return () => Array.from(this.keys()).forEach((key) => this.remove(key));
      case "keys":
        return () => this.resumable(this.keys());
      case "values":
        return () => this.resumable(this.values());
      case "entries":
        return () => this.resumable(this.entries());
      case "forEach":
        return (visit: Visitor, receiver: unknown) => {
          for (const [key, value] of this.entries()) visit.call(receiver, value, key, view);
        };
      default:
        return Reflect.get(this.base, name) as unknown;
    }
  }
}

/** Provides the iterator helpers, such as `find`. */
const ITERATOR_PROTOTYPE = Object.getPrototypeOf(Object.getPrototypeOf([].keys())) as object;

class MapDraft extends CollectionDraft<Map<unknown, unknown>> {
  protected baseGet(key: unknown): unknown {
    return this.base.get(key);
  }

  protected baseSet(key: unknown, value: unknown): void {
    this.base.set(key, value);
  }

  protected override entries(): IterableIterator<[unknown, unknown]> {
    return this.#scan(true) as IterableIterator<[unknown, unknown]>;
  }

  protected override values(): IterableIterator<unknown> {
    return this.#scan(false);
  }

  /** Iterates without generators or lookups, which would take most of the time of a scan. */
  #scan(wantsEntries: boolean): IterableIterator<unknown> {
    const { transactions } = this;
    const entries = this.base.entries();
    let added: Iterator<unknown, undefined> | null = null;
    const scan = Object.create(ITERATOR_PROTOTYPE) as IterableIterator<unknown>;
    scan.next = () => {
      for (let step = entries.next(); step.done !== true; step = entries.next()) {
        const key = transactions.view(step.value[0]);
        if (this.isDeleted(key)) continue;
        const value = this.isChanged ? this.read(key) : transactions.view(step.value[1]);
        return { done: false, value: wantsEntries ? [key, value] : value };
      }
      const step = (added ??= this.addedKeys()).next();
      if (step.done === true) return step;
      const value = this.read(step.value);
      return { done: false, value: wantsEntries ? [step.value, value] : value };
    };
    return scan;
  }

  override get(target: object, name: string | symbol, view: object): unknown {
    if (name === "get") return (key: unknown) => this.read(key);
    if (name === Symbol.iterator) return () => this.entries();
    if (name !== "set") return super.get(target, name, view);
    return (key: unknown, value: unknown) => {
      this.write(key, value);
      return view;
    };
  }
}

const SET_OPERATIONS = new Set<unknown>([
  "union",
  "intersection",
  "difference",
  "symmetricDifference",
  "isSubsetOf",
  "isSupersetOf",
  "isDisjointFrom",
]);

class SetDraft extends CollectionDraft<Set<unknown>> {
  protected baseGet(key: unknown): unknown {
    return key;
  }

  protected baseSet(key: unknown): void {
    this.base.add(key);
  }

  override get(target: object, name: string | symbol, view: object): unknown {
    if (name === Symbol.iterator) return () => this.resumable(this.keys());
    // These methods change nothing, but they need a real Set as their receiver.
    if (SET_OPERATIONS.has(name)) {
      const method = Reflect.get(this.base, name) as (other: unknown) => unknown;
      return (other: unknown) => method.call(new Set(this.keys()), other);
    }
    if (name !== "add") return super.get(target, name, view);
    return (key: unknown) => {
      this.write(key, key);
      return view;
    };
  }
}

/**
 * The most items by which one write can grow an array. The state's arrays have no holes, so without
 * a limit a command such as `list[1e9] = 1` would exhaust the memory.
 */
const GROWTH_MAX = 1_000_000;
/** Shorter arrays keep the built-in methods, because a fast path has a fixed cost. */
export const FAST_LENGTH_MIN = 16;
/** Reserving this many positions costs about as much as one write to an unreserved position. */
const RESERVED_PER_MOVE_MAX = 64;

const FAST_METHODS = /* @__PURE__ */ createFastMethods((receiver) => {
  const draft = (receiver as { [DRAFT]?: Draft } | null | undefined)?.[DRAFT];
  // The fast paths do not skip holes.
  const isDense = draft instanceof ArrayDraft && !draft.isLossy();
  return isDense && draft.view === receiver ? draft : undefined;
});

/** The changes to an array. Its methods work through the traps, except for `shift` and the fast paths. */
class ArrayDraft extends DraftHandler<unknown[]> implements DraftedArray {
  /** The number of items that were shifted out. The other fields count from the start of `base`. */
  #start = 0;
  #end = this.base.length;
  /** The items of `base` from this position on were removed. */
  #baseEnd = this.base.length;
  #written: ArrayWrites | null = null;
  /** The positions without an item. Before cluster version 4, such a position holds `undefined`. */
  #holes: Set<number> | null = null;

  get length(): number {
    return this.#end - this.#start;
  }

  read(index: number): unknown {
    return this.#read(this.#start + index);
  }

  replace(index: number, count: number, items: readonly unknown[]): void {
    const start = this.#start + index;
    const end = this.#end;
    const growth = items.length - count;
    const moves = growth === 0 ? 0 : end - start - count;
    const written = this.#changes();
    if (moves * RESERVED_PER_MOVE_MAX >= end) written.reserve(end);
    for (let move = 0; move < moves; move += 1) {
      const from = growth < 0 ? start + count + move : end - 1 - move;
      const source = written.sourceOf(from);
      if (source !== undefined) written.setSource(from + growth, source);
      else if (from >= this.#baseEnd) written.set(from + growth, undefined);
      else {
        this.transactions.reach(this.base[from]);
        written.setSource(from + growth, from);
      }
    }
    for (const [at, item] of items.entries()) written.set(start + at, item);
    this.#resize(end + growth);
  }

  #changes(): ArrayWrites {
    if (this.#written === null) this.transactions.touch(this);
    return (this.#written ??= new ArrayWrites());
  }

  /** Returns the position of an index, or -1 if the key is not an index. */
  #positionOf(key: string | symbol): number {
    if (typeof key === "symbol") return -1;
    const index = Number(key) >>> 0;
    return String(index) === key ? this.#start + index : -1;
  }

  #read(position: number): unknown {
    const source = this.#written?.sourceOf(position);
    if (source === undefined) {
      return position < this.#baseEnd ? this.transactions.view(this.base[position]) : undefined;
    }
    return source < 0
      ? this.#written!.valueFrom(source)
      : this.transactions.view(this.base[source]);
  }

  #resize(end: number): void {
    if (!Number.isInteger(end) || end < this.#start || end > this.#end + GROWTH_MAX) {
      throw new RangeError(
        `expected an array length of at most ${this.length + GROWTH_MAX}, ` +
          `got ${end - this.#start}; use a Map for sparse keys`,
      );
    }
    const written = this.#changes();
    for (let position = end; position < this.#end; position += 1) {
      written.delete(position);
      this.#holes?.delete(position);
    }
    this.#end = end;
    this.#baseEnd = Math.min(this.#baseEnd, end);
  }

  #addHoles(start: number, end: number): void {
    if (!this.transactions.isExact) return;
    for (let position = start; position < end; position += 1)
      (this.#holes ??= new Set()).add(position);
  }

  #hasItem(position: number): boolean {
    return position >= 0 && position < this.#end && this.#holes?.has(position) !== true;
  }

  #shift(): unknown {
    if (this.#start === this.#end) return undefined;
    const first = this.#read(this.#start);
    this.#changes().delete(this.#start);
    this.#holes?.delete(this.#start);
    this.#start += 1;
    return first;
  }

  get(_target: object, key: string | symbol): unknown {
    if (key === "length") return this.length;
    if (key === DRAFT) return this;
    if (key === "shift") return () => this.#shift();
    const position = this.#positionOf(key);
    if (position >= 0) return this.#read(position);
    if (key === "__proto__") return undefined;
    const inherited: unknown = Reflect.get(this.base, key);
    return this.length < FAST_LENGTH_MIN ? inherited : (FAST_METHODS.get(key) ?? inherited);
  }

  override set(target: object, key: string | symbol, value: unknown): boolean {
    const end = this.#end;
    if (key === "length") {
      this.#resize(this.#start + Number(value));
      this.#addHoles(end, this.#end);
      return true;
    }
    const position = this.#positionOf(key);
    if (position < 0) return super.set(target, key, value);
    if (position >= end) this.#resize(position + 1);
    this.#addHoles(end, position);
    this.#holes?.delete(position);
    this.#changes().set(position, value);
    return true;
  }

  has(_target: object, key: string | symbol): boolean {
    const position = this.#positionOf(key);
    return position < 0 ? key in this.base : this.#hasItem(position);
  }

  deleteProperty(_target: object, key: string | symbol): boolean {
    const position = this.#positionOf(key);
    if (this.#hasItem(position)) {
      this.#changes().set(position, undefined);
      this.#addHoles(position, position + 1);
    }
    return key !== "length";
  }

  ownKeys(): string[] {
    const indexes = Array.from({ length: this.length }, (_, at) => String(at));
    return [...indexes.filter((_, at) => this.#hasItem(this.#start + at)), "length"];
  }

  getOwnPropertyDescriptor(_target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (key === "length") return { value: this.length, writable: true };
    const position = this.#positionOf(key);
    return this.#hasItem(position) ? dataProperty(this.#read(position)) : undefined;
  }

  listChanges(): unknown {
    return [this.#start, this.#end, this.#baseEnd, this.#changes().list()];
  }

  override isLossy(): boolean {
    return this.#holes !== null && this.#holes.size > 0;
  }

  reset(): void {
    this.#holes = null;
    this.#written = null;
    this.#start = 0;
    this.#end = this.base.length;
    this.#baseEnd = this.base.length;
  }

  prepare(adopt: Adopt): () => void {
    const write = this.#changes().prepare(this.base, adopt);
    return () => {
      const { base } = this;
      base.length = this.#baseEnd;
      while (base.length < this.#end) base.push(undefined);
      write();
      if (this.#start === 1) base.shift();
      else if (this.#start > 1) base.splice(0, this.#start);
    };
  }
}
