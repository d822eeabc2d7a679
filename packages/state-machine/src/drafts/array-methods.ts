/**
 * Fast paths for the common methods of an array's draft. A built-in method calls up to three proxy
 * traps for each item, with the index as a string. These functions make the same reads and writes
 * directly. They keep ECMAScript's order, because earlier releases apply the same log without them.
 */

/** The operations of an array's draft. */
export interface DraftedArray {
  readonly view: object;
  readonly length: number;
  read(index: number): unknown;
  /** Replaces `count` items, which must exist, and moves the later ones. */
  replace(index: number, count: number, items: readonly unknown[]): void;
}

interface FastPath {
  /** Returns false for arguments that are left to the built-in method. */
  accepts?(args: unknown[]): boolean;
  run(array: DraftedArray, args: unknown[]): unknown;
}

type Method = (...args: unknown[]) => unknown;

const hasCallback = ([callback]: unknown[]): boolean => typeof callback === "function";
const isPrimitive = (value: unknown): boolean => Object(value) !== value;

const FAST_PATHS = new Map<string | symbol, FastPath>([
  ["find", { accepts: hasCallback, run: (array, args) => search(array, args).item }],
  ["findIndex", { accepts: hasCallback, run: (array, args) => search(array, args).index }],
  ["filter", { accepts: hasCallback, run: filter }],
  // The conversion of an object to a number could change the array.
  ["splice", { accepts: (args) => args.slice(0, 2).every(isPrimitive), run: splice }],
  ["unshift", { run: unshift }],
  [Symbol.iterator, { run: iterate }],
]);

/** Returns the methods that have a fast path. Each runs the built-in unless its receiver has a draft. */
export function createFastMethods(
  draftOf: (receiver: unknown) => DraftedArray | undefined,
): ReadonlyMap<string | symbol, Method> {
  const methods = new Map<string | symbol, Method>();
  for (const [key, path] of FAST_PATHS) {
    const method = new Proxy(Reflect.get(Array.prototype, key) as Method, {
      apply(builtIn, receiver: unknown, args: unknown[]) {
        const array = path.accepts?.(args) === false ? undefined : draftOf(receiver);
        return array === undefined ? Reflect.apply(builtIn, receiver, args) : path.run(array, args);
      },
      // A command can store this text through `${list[key]}`, and a proxy's own text lacks the name.
      get: (builtIn, name): unknown =>
        name === "toString" ? () => builtIn.toString() : Reflect.get(builtIn, name),
    });
    methods.set(key, method);
  }
  return methods;
}

function search(
  array: DraftedArray,
  [test, receiver]: unknown[],
): { index: number; item: unknown } {
  const { length, view } = array;
  for (let index = 0; index < length; index += 1) {
    const item = array.read(index);
    if (Reflect.apply(test as Method, receiver, [item, index, view])) return { index, item };
  }
  return { index: -1, item: undefined };
}

function filter(array: DraftedArray, [test, receiver]: unknown[]): unknown[] {
  const { length, view } = array;
  const kept: unknown[] = [];
  // Unlike `find`, `filter` skips the indexes that the callback has removed.
  for (let index = 0; index < length && index < array.length; index += 1) {
    const item = array.read(index);
    if (Reflect.apply(test as Method, receiver, [item, index, view])) kept.push(item);
  }
  return kept;
}

const toInteger = (value: unknown): number => Math.trunc(value as number) || 0;
const clamp = (value: number, max: number): number => Math.min(Math.max(value, 0), max);

function splice(array: DraftedArray, args: unknown[]): unknown[] {
  const { length } = array;
  const start = toInteger(args[0]);
  const index = clamp(start < 0 ? length + start : start, length);
  const count = clamp(args.length === 1 ? length : toInteger(args[1]), length - index);
  const removed: unknown[] = [];
  for (let at = 0; at < count; at += 1) removed.push(array.read(index + at));
  array.replace(index, count, args.slice(2));
  return removed;
}

function unshift(array: DraftedArray, items: unknown[]): number {
  array.replace(0, 0, items);
  return array.length;
}

const ARRAY_ITERATOR_PROTOTYPE = Object.getPrototypeOf([].values()) as object;

function iterate(array: DraftedArray): Iterator<unknown> {
  let index = 0;
  let done = false;
  const next = (): IteratorResult<unknown> => {
    done ||= index >= array.length;
    return { value: done ? undefined : array.read(index++), done };
  };
  // Replacing `next` on a real iterator would make V8 slow down every array iteration in the process.
  const members = { next: { value: next, writable: true } };
  return Object.create(ARRAY_ITERATOR_PROTOTYPE, members) as Iterator<unknown>;
}
