/** Formats operations and values for explanations and reports. */
import type { Action, Operation, Value } from "./history.ts";

/** Describes an operation, such as `client 3 read x = "7" (from 10 to 20)`. */
export function describeOperation(operation: Operation): string {
  const { client, call, outcome } = operation;
  const end = operation.return === null ? "without a response" : `to ${operation.return}`;
  const unknown = outcome === "unknown" && operation.return !== null ? ", outcome unknown" : "";
  return `client ${client} ${describeAction(operation.action)} (from ${call} ${end}${unknown})`;
}

/** Describes an action and its result, such as `read x = "7"`. */
export function describeAction(action: Action): string {
  switch (action.kind) {
    case "get":
      return `read ${action.key} = ${formatValue(action.value)}`;
    case "put":
      return `put ${action.key} = ${formatValue(action.value)}`;
    case "delete":
      return `deleted ${action.key}`;
    case "cas": {
      const change = `${action.key} from ${formatValue(action.expected)} to ${formatValue(action.value)}`;
      if (action.swapped === null) return `tried to change ${change}`;
      return action.swapped ? `changed ${change}` : `failed to change ${change}`;
    }
    case "txn": {
      const list = (cells: readonly { key: string; value: Value }[]): string =>
        cells.map(({ key, value }) => `${key} = ${formatValue(value)}`).join(", ");
      const done = action.succeeded === false ? "did not write" : "wrote";
      const steps = [
        ...(action.compare.length === 0 ? [] : [`compared ${list(action.compare)}`]),
        ...(action.writes.length === 0 ? [] : [`${done} ${list(action.writes)}`]),
        ...(action.reads.length === 0 ? [] : [`read ${list(action.reads)}`]),
      ];
      return `ran a transaction that ${steps.join("; ") || "was empty"}`;
    }
  }
}

/** Returns a heading for the counterexample of an illegal history, without a final period. */
export function describeWindow(window: readonly Operation[]): string {
  return window.length === 1
    ? "This operation alone is not linearizable"
    : `These ${window.length} operations are not linearizable`;
}

const VALUE_MAX = 40;
const VALUE_END = 8;

/** Formats a value. A long one is shortened to its start and end, which usually identify it. */
export function formatValue(value: Value): string {
  if (value === null) return "nothing";
  // A history from JavaScript may have other primitives.
  if (typeof value !== "string") return String(value);
  if (value.length <= VALUE_MAX) return JSON.stringify(value);
  const begin = value.slice(0, VALUE_MAX - VALUE_END);
  return JSON.stringify(`${begin}…${value.slice(-VALUE_END)}`);
}
