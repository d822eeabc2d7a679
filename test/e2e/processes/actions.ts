/** What clients that share keys ask, and what they know by then. */
import type { Action, Value } from "@raftarium/linearizability";

/** What each action is chosen by, out of ten. */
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

/** What a client knows of a key after an answer. */
export function remember(seen: Map<string, Value>, action: Action): void {
  if (action.kind === "get" || action.kind === "put") seen.set(action.key, action.value);
  if (action.kind === "delete") seen.set(action.key, null);
  if (action.kind === "cas" && action.swapped === true) seen.set(action.key, action.value);
}
