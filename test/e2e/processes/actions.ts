/**
 * Generates the operations of the shared-key workload and tracks the last value that a client saw
 * for each key.
 */
import type { Action, Value } from "@raftarium/linearizability";

/** The operation mix. Clients sample this list uniformly, so each entry has a weight of 10%. */
export const ACTIONS = [
  "get",
  "get",
  "get",
  "get",
  "put",
  "put",
  "put",
  "cas",
  "cas",
  "delete",
] as const;

export function actionOf(
  kind: (typeof ACTIONS)[number],
  key: string,
  value: string,
  expected: Value,
): Action {
  switch (kind) {
    case "get":
      return { kind, key, value: null };
    case "put":
      return { kind, key, value };
    case "cas":
      return { kind, key, expected, value, swapped: null };
    case "delete":
      return { kind, key };
  }
}

/** Records in `seen` the value that a successful operation read or wrote. */
export function recordSeenValue(seen: Map<string, Value>, action: Action): void {
  if (action.kind === "get" || action.kind === "put") seen.set(action.key, action.value);
  if (action.kind === "delete") seen.set(action.key, null);
  if (action.kind === "cas" && action.swapped === true) seen.set(action.key, action.value);
}
