/** Lets `structuredClone` copy drafts, which it refuses because they are proxies. */
import { deepCopy, isObject } from "../values/values.ts";

type Clone = (value: unknown, options?: unknown) => unknown;

const HOST = globalThis as unknown as { structuredClone: Clone };

export const isCloneError = (error: unknown): boolean =>
  isObject(error) && (error as Error).name === "DataCloneError";

/**
 * Replaces the global `structuredClone`, during `run`, by one that also accepts drafts.
 *
 * @param onRefused is called if a value is still refused, such as one with both a draft and a RegExp
 */
export function withCloneOfDrafts<Value>(run: () => Value, onRefused?: () => void): Value {
  const original = HOST.structuredClone;
  const clone: Clone = (value, options) => {
    try {
      return original(value, options);
    } catch (error) {
      if (!isCloneError(error)) throw error;
      try {
        // The copy is cloned too, so that the result is the one that earlier releases have stored.
        return original(deepCopy(value));
      } catch {
        onRefused?.();
        throw error;
      }
    }
  };
  try {
    // Every command and query pays for this, and `Reflect.set` would take eight times as long.
    HOST.structuredClone = clone;
  } catch {
    // The host has frozen the global.
    return run();
  }
  try {
    return run();
  } finally {
    HOST.structuredClone = original;
  }
}
