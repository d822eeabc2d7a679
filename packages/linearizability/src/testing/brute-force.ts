/** Reference checker for tiny histories, which tries every order. */
import type { Operation, Value } from "../history.ts";

type State = ReadonlyMap<string, Value>;

/** Returns the state after an operation, or no state if its result is impossible. */
function outcomes(state: State, { action, outcome }: Operation): readonly State[] {
  const value = (key: string): Value => state.get(key) ?? null;
  const written = (cells: readonly { key: string; value: Value }[]): State =>
    new Map([...state, ...cells.map((cell) => [cell.key, cell.value] as const)]);
  const unknown = outcome === "unknown";
  switch (action.kind) {
    case "get":
      return unknown || value(action.key) === action.value ? [state] : [];
    case "put":
      return [written([action])];
    case "delete":
      return [written([{ key: action.key, value: null }])];
    case "cas": {
      const holds = value(action.key) === action.expected;
      if (!unknown && holds !== action.swapped) return [];
      return [holds ? written([action]) : state];
    }
    case "txn": {
      const holds = action.compare.every((cell) => value(cell.key) === cell.value);
      if (!unknown && holds !== action.succeeded) return [];
      const after = holds ? written(action.writes) : state;
      const fits = action.reads.every((cell) => (after.get(cell.key) ?? null) === cell.value);
      return unknown || fits ? [after] : [];
    }
  }
}

/**
 * Checks linearizability directly from its definition: picks each operation that may come first,
 * and recurses on the rest. The cost is exponential, so use it only for a few operations.
 */
export function isLinearizableByBruteForce(
  history: readonly Operation[],
  state: State = new Map(),
): boolean {
  const definite = history.filter(({ outcome }) => outcome === "ok");
  if (definite.length === 0) return true;
  const firstReturn = Math.min(...definite.map((operation) => operation.return!));
  return history.some((operation) => {
    if (operation.outcome === "fail" || operation.call > firstReturn) return false;
    const rest = history.filter((other) => other !== operation);
    return outcomes(state, operation).some((after) => isLinearizableByBruteForce(rest, after));
  });
}

/** Returns true if a sequential store gives these results in this order. Suits long histories. */
export function isValidSequence(operations: readonly Operation[]): boolean {
  let state: State | undefined = new Map();
  for (const operation of operations) state &&= outcomes(state, operation)[0];
  return state !== undefined;
}
