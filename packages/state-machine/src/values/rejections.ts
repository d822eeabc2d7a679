/** Describes the values that a definition throws. */
import { formatValue } from "./display.ts";
import type { CommandRejection } from "./encoding.ts";
import { isObject, type PlainObject } from "./values.ts";

const MESSAGE_CHARACTERS_MAX = 1000;

export function refusePromise(value: unknown): unknown {
  const promise = value as { then?: unknown; catch?: (ignore: () => void) => void } | null;
  if (typeof promise?.then !== "function") return value;
  // An unhandled rejection would terminate the process.
  promise.catch?.(() => {});
  throw new TypeError("expected the state machine to return a value, got a promise");
}

/** Describes a thrown value, which can be anything. */
export function rejectionOf(error: unknown): CommandRejection {
  try {
    const { name, message, code } = isObject(error) ? (error as PlainObject) : ({} as PlainObject);
    const text = typeof error === "string" ? error : message;
    return {
      name: typeof name === "string" ? name : "Error",
      message:
        typeof text === "string" ? text.slice(0, MESSAGE_CHARACTERS_MAX) : formatValue(error),
      ...((typeof code === "string" || typeof code === "number") && { code }),
    };
  } catch {
    return { name: "Error", message: "the state machine threw a value that cannot be read" };
  }
}
