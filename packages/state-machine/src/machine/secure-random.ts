/**
 * Rejects a command of cluster version 4 that depends on cryptographic randomness. The values are never
 * replaced with predictable ones, because a library may keep them in a pool, and use them outside `apply`.
 */
import { findDifference } from "./difference.ts";
import { isObject } from "./values.ts";

/** Receives the result and the arguments of a call, and returns the result for the caller. */
type Listener = (result: unknown, args: readonly unknown[]) => unknown;

/** A registered symbol, because the command and the library are bundled separately. */
const HOOK = Symbol.for("raftarium.secureRandom");

interface Hook {
  listener: Listener | null;
  /** Each function removes one wrapper. The list is empty unless they are installed. */
  removals?: (() => void)[];
}

const FUNCTIONS = [
  "randomUUID",
  "randomUUIDv7",
  "randomBytes",
  "randomInt",
  "randomFillSync",
  "generateKeySync",
  "generateKeyPairSync",
  "generatePrimeSync",
];
const WEB_METHODS = ["randomUUID", "getRandomValues"];

/**
 * Wraps the random functions of `node:crypto`. Outside a command, a wrapper only passes the call on.
 * Returns false if they are wrapped already.
 */
export function wrapSecureRandom(crypto: { readonly webcrypto: object }): boolean {
  if (findHook() === undefined)
    Object.defineProperty(globalThis, HOOK, { value: { listener: null, removals: [] } });
  const hook = findHook()!;
  const { removals } = hook;
  // An earlier release of the library installs its wrappers for good.
  if (removals === undefined || removals.length > 0) return false;
  const apply = (target: () => unknown, self: unknown, args: unknown[]): unknown => {
    const result: unknown = Reflect.apply(target, self, args);
    return hook.listener === null ? result : hook.listener(result, args);
  };
  const wrap = (owner: object, name: string): void => {
    const original: unknown = Reflect.get(owner, name);
    if (typeof original !== "function") return;
    const wrapper = new Proxy(original, { apply });
    Reflect.set(owner, name, wrapper);
    removals.push(() => Reflect.get(owner, name) === wrapper && Reflect.set(owner, name, original));
  };
  for (const name of FUNCTIONS) wrap(crypto, name);
  for (const name of WEB_METHODS) wrap(Object.getPrototypeOf(crypto.webcrypto) as object, name);
  return true;
}

/** Restores the original functions, except those that other code has replaced in the meantime. */
export function unwrapSecureRandom(): void {
  for (const remove of findHook()?.removals?.splice(0) ?? []) remove();
}

const findHook = (): Hook | undefined => (globalThis as { [HOOK]?: Hook })[HOOK];

/**
 * Calls `run`, and calls it again if it has used a wrapped function. Returns the last value.
 *
 * @param effectsOf returns the changes of the latest run as plain data
 * @throws TypeError if the two runs have different results, errors or changes
 */
export function runRepeatably<Value>(run: () => Value, effectsOf: () => unknown): Value {
  const hook = findHook();
  if (hook === undefined) return run();
  const start = recorded.length;
  const first = attempt(hook, run, record);
  if (recorded.length === start) return settle(first);
  return runAgain(hook, run, effectsOf, first, recorded.splice(start));
}

/** The results that the first runs in progress have received, the outermost run's first. */
const recorded: unknown[] = [];

function record(result: unknown): unknown {
  recorded.push(ArrayBuffer.isView(result) ? bytesOf(result).slice() : result);
  return result;
}

function runAgain<Value>(
  hook: Hook,
  run: () => Value,
  effectsOf: () => unknown,
  first: Outcome<Value>,
  results: unknown[],
): Value {
  const summarize = (outcome: Outcome<Value>): unknown =>
    "value" in outcome ? [outcome.value, effectsOf()] : messageOf(outcome.error);
  const left = summarize(first);
  results.reverse();
  const second = attempt(hook, run, (result, args) => oppositeOf(results.pop(), result, args));
  if (findDifference({ path: "", left, right: summarize(second) }) === null) return settle(second);
  throw new TypeError(
    "expected the command to have the same effect on every node, found that it depends on " +
      "cryptographic randomness, such as randomUUID(); create the value before you propose the " +
      "command and put it into the command, or use context.index or context.random",
  );
}

type Outcome<Value> = { readonly value: Value } | { readonly error: unknown };

function attempt<Value>(hook: Hook, run: () => Value, listener: Listener): Outcome<Value> {
  const outer = hook.listener;
  hook.listener = listener;
  try {
    return { value: run() };
  } catch (error) {
    return { error };
  } finally {
    hook.listener = outer;
  }
}

function settle<Value>(outcome: Outcome<Value>): Value {
  if ("value" in outcome) return outcome.value;
  throw outcome.error;
}

const messageOf = (error: unknown): string =>
  String(isObject(error) ? (error as Error).message : error);

const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/**
 * Returns a result that is as far from the first run's as possible, and just as secret. Two independent
 * coin tosses would agree on half of the nodes, which would then accept the command.
 */
function oppositeOf(earlier: unknown, result: unknown, args: readonly unknown[]): unknown {
  if (typeof earlier === "number" && typeof result === "number") {
    const [min, max] = (typeof args[1] === "number" ? args : [0, args[0]]) as [number, number];
    if (earlier < min || earlier >= max) return result;
    return min + ((earlier - min + Math.ceil((max - min) / 2)) % (max - min));
  }
  // With further arguments, `randomFillSync` fills only a part of its buffer.
  if (earlier instanceof Uint8Array && ArrayBuffer.isView(result) && args.length === 1) {
    if (earlier.length === result.byteLength) bytesOf(result).set(earlier.map((byte) => ~byte));
  }
  return result;
}
