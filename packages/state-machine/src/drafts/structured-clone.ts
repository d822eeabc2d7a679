/** Lets `structuredClone` copy drafts, which it refuses because they are proxies. */
import { deepCopy, isObject } from "../values/values.ts";

export const isCloneError = (error: unknown): boolean =>
  isObject(error) && (error as Error).name === "DataCloneError";

/** Replaces the global `structuredClone`, during `run`, by one that also accepts drafts. */
export function withCloneOfDrafts<Value>(run: () => Value): Value {
  type Clone = (value: unknown, options?: unknown) => unknown;
  const original = Reflect.get(globalThis, "structuredClone") as Clone;
  const clone: Clone = (value, options) => {
    try {
      return original(value, options);
    } catch (error) {
      if (!isCloneError(error)) throw error;
      try {
        // The copy is cloned too, so that the result is the one that earlier releases have stored.
        return original(deepCopy(value));
      } catch {
        throw error;
      }
    }
  };
  Reflect.set(globalThis, "structuredClone", clone);
  try {
    return run();
  } finally {
    Reflect.set(globalThis, "structuredClone", original);
  }
}
