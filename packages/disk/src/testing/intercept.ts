/**
 * Intercepts the synchronous, callback and promise APIs of node:fs in this process. Node.js builds
 * functions such as `writeFileSync` from others, so their `flush` option appears as a call of `fsync`.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

export interface Call {
  /** The function's name without the suffix "Sync". A FileHandle's methods count as `fsync`, `write` and so on. */
  readonly name: string;
  /** A path or a file descriptor. */
  readonly target: unknown;
  /** The further arguments, without a callback. An interceptor may replace them. */
  args: unknown[];
}

export interface Interception {
  /** The call fails with this error. Only `close` still takes effect, as on Linux. */
  readonly error?: Error | undefined;
  /** True if the call succeeds without reaching the operating system. */
  readonly isSkipped?: boolean;
  /** Delays an asynchronous call. By default, it runs in the next turn of the event loop. */
  readonly delayMs?: number;
  /** Is called with the result of a successful call, before the caller receives it. */
  readonly onSuccess?: (result: unknown) => void;
}

/** Returns null for a call that is of no interest. Its own calls are not intercepted. */
export type Interceptor = (call: Call) => Interception | null;

type Method = (this: unknown, ...args: unknown[]) => unknown;
type Wrapper = (original: Method, name: string) => Method;

const HANDLE_METHODS: Readonly<Record<string, string>> = {
  sync: "fsync",
  datasync: "fdatasync",
  stat: "fstat",
  truncate: "ftruncate",
  write: "write",
  writev: "writev",
  read: "read",
  writeFile: "writeFile",
  appendFile: "appendFile",
};

const ownHandle = await fs.promises.open(import.meta.filename);
const HANDLE_PROTOTYPE = Object.getPrototypeOf(ownHandle) as object;
await ownHandle.close();

let isSuspended = false;

/** Runs `task` on the real file system. */
export function withoutInterception<Result>(task: () => Result): Result {
  const wasSuspended = isSuspended;
  isSuspended = true;
  try {
    return task();
  } finally {
    isSuspended = wasSuspended;
  }
}

/** Returns the function that ends the interception. */
export function interceptFileSystem(interceptor: Interceptor): () => void {
  const intercept: Interceptor = (call) =>
    isSuspended ? null : withoutInterception(() => interceptor(call));
  const undo: (() => void)[] = [];
  const replace = (owner: object, key: string, wrap: Wrapper, name: string): void => {
    const methods = owner as Record<string, Method | undefined>;
    const original = methods[key];
    if (original === undefined) return;
    // `realpath` has the property `native`.
    methods[key] = Object.assign(wrap(original, name), original);
    undo.push(() => (methods[key] = original));
  };
  for (const key of Object.keys(fs).filter((each) => each.endsWith("Sync"))) {
    const name = key.slice(0, -"Sync".length);
    replace(fs, key, wrapSynchronous(intercept), name);
    if (name !== "exists") replace(fs, name, wrapCallback(intercept), name);
    if (name !== "glob") replace(fs.promises, name, wrapPromise(intercept), name);
  }
  for (const [key, name] of Object.entries(HANDLE_METHODS))
    replace(HANDLE_PROTOTYPE, key, wrapPromise(intercept, true), name);
  syncBuiltinESMExports();
  return () => {
    for (const restore of undo.splice(0)) restore();
    syncBuiltinESMExports();
  };
}

function wrapSynchronous(intercept: Interceptor): Wrapper {
  return (original, name) =>
    (target, ...args) => {
      const call = { name, target, args };
      const interception = intercept(call);
      if (interception === null) return original(target, ...args);
      // This function reports every error as a missing file.
      if (name === "exists" && interception.error !== undefined) return false;
      const result = isPerformed(call, interception) ? original(target, ...call.args) : undefined;
      return complete(interception, result);
    };
}

function wrapCallback(intercept: Interceptor): Wrapper {
  return (original, name) =>
    (target, ...args) => {
      const call = { name, target, args: args.slice(0, -1) };
      const done = args.at(-1) as (error: unknown, ...results: unknown[]) => void;
      const interception = typeof done === "function" ? intercept(call) : null;
      if (interception === null) return original(target, ...args);
      const finish = (error: unknown, ...results: unknown[]): void => {
        const failure = interception.error ?? error;
        if (failure) done(failure);
        else done(null, complete(interception, results[0]), ...results.slice(1));
      };
      return schedule(interception, () =>
        isPerformed(call, interception) ? original(target, ...call.args, finish) : finish(null),
      );
    };
}

function wrapPromise(intercept: Interceptor, isHandleMethod = false): Wrapper {
  return (original, name) =>
    async function (...all) {
      const [target, ...args] = isHandleMethod ? [(this as { fd: number }).fd, ...all] : all;
      const call = { name, target, args };
      const interception = intercept(call);
      if (interception === null) return original.apply(this, all);
      await new Promise<void>((resolve) => schedule(interception, resolve));
      const changed = isHandleMethod ? call.args : [target, ...call.args];
      const result = isPerformed(call, interception) ? original.apply(this, changed) : undefined;
      return complete(interception, await result);
    };
}

function isPerformed({ name }: Call, { error, isSkipped }: Interception): boolean {
  return name === "close" || (error === undefined && isSkipped !== true);
}

function complete({ error, onSuccess }: Interception, result: unknown): unknown {
  if (error !== undefined) throw error;
  withoutInterception(() => onSuccess?.(result));
  return result;
}

function schedule({ delayMs = 0 }: Interception, task: () => void): void {
  if (delayMs === 0) setImmediate(task);
  else setTimeout(task, delayMs);
}
