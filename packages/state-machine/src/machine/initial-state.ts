/** Examines a definition's `initial()`, which every node evaluates for itself, outside the log. */
import { findDifference } from "../values/difference.ts";
import { LoggedGlobals } from "./logged-globals.ts";
import { copyExactly } from "../values/storable.ts";
import { isObject, objectKindOrNull, type PlainObject } from "../values/values.ts";

interface HasInitial {
  initial(): object;
}

/** These times, in 2001 and 2033, differ in every field of a date. */
const PROBE_TIMES_MS = [1_000_000_000_000, 2_000_000_001_001];

/** Returns the initial states of two hosts with different clocks and random numbers. */
const probe = (spec: HasInitial): object[] =>
  PROBE_TIMES_MS.map((timeMs, index) =>
    new LoggedGlobals({ timeMs, index }).run(() => spec.initial()),
  );

/** @throws TypeError if the nodes could begin with different states, or with another one than `initial()` returns */
export function checkInitialState(spec: HasInitial): void {
  const [left, right] = probe(spec).map(copyInitialState);
  const difference = findDifference({ path: "state", left, right });
  if (difference === null) return;
  throw new TypeError(
    `expected initial() to return the same state on every node, found that ${difference.path} ` +
      "depends on the clock, random numbers or an outer variable; start with a constant such as " +
      "null, and set the value in a command",
  );
}

function copyInitialState(state: object): object {
  try {
    return copyExactly(state, true);
  } catch (cause) {
    throw new TypeError(`initial(): ${(cause as Error).message}`, { cause });
  }
}

/** Returns the sorted paths of the fields, such as `stats.orders`, except for those that vary by themselves. */
export function listInitialFields(spec: HasInitial): string[] {
  const [first, second] = probe(spec).map((state) => new Set(fieldPaths(state, [])));
  return [...first!].filter((path) => second!.has(path)).toSorted();
}

function fieldPaths(value: unknown, ancestors: readonly object[]): string[] {
  if (!isObject(value) || ancestors.includes(value)) return [];
  const kind = objectKindOrNull(value);
  if (kind !== "object" && kind !== "dictionary") return [];
  return Object.entries(value as PlainObject).flatMap(([key, child]) => [
    key,
    ...fieldPaths(child, [...ancestors, value]).map((path) => `${key}.${path}`),
  ]);
}
