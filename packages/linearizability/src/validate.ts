/** Refuses the operations that the search would misread, because JavaScript callers have no types. */
import type { Action, KeyValue, Operation, Outcome } from "./history.ts";
import { effectsOf } from "./steps.ts";

/** An operation whose outcome may also be `failed`, the client library's name for `fail`. */
export type ReportedOperation = Omit<Operation, "outcome"> & {
  readonly outcome: Outcome | "failed";
};

/** Replaces `failed` with `fail`. Any other operation is returned itself, because results refer to it. */
export function normalizeOutcome(operation: ReportedOperation): Operation {
  return operation.outcome === "failed"
    ? { ...operation, outcome: "fail" }
    : (operation as Operation);
}

const KINDS = new Set<unknown>(["put", "get", "delete", "cas", "txn"]);

/**
 * Returns the operations that have not failed.
 *
 * @throws TypeError that names the first malformed operation
 */
export function validateHistory(history: readonly ReportedOperation[]): readonly Operation[] {
  return history.filter((operation, at): operation is Operation => {
    if (operation?.outcome === "fail" || operation?.outcome === "failed") return false;
    const problem = findProblem(operation);
    if (problem !== null) throw new TypeError(`malformed operation at history[${at}]: ${problem}`);
    return true;
  });
}

/** Returns a failed operation that would have written `value`. A malformed one is passed over. */
export function findFailedWrite(
  history: readonly ReportedOperation[],
  { key, value }: KeyValue,
): Operation | undefined {
  return history
    .map(normalizeOutcome)
    .find(
      ({ outcome, action }) =>
        outcome === "fail" &&
        findActionProblem(action, true) === null &&
        effectsOf(action, true).writes.some((cell) => cell.key === key && cell.value === value),
    );
}

function findProblem(operation: ReportedOperation): string | null {
  if (Object(operation) !== operation) return expected("an object", operation);
  const { action, call, return: returned, outcome } = operation;
  if (outcome !== "ok" && outcome !== "unknown")
    return expected('"outcome" to be ok, fail, failed or unknown', outcome);
  if (!isTime(call)) return expected('"call" to be a number', call);
  if (outcome === "ok" && returned !== null && !(isTime(returned) && returned >= call))
    return expected(`"return" to be a number at or after "call" (${call})`, returned);
  return findActionProblem(action, outcome === "unknown");
}

function findActionProblem(action: Action, isUnknown: boolean): string | null {
  if (!KINDS.has(action?.kind))
    return expected('"action.kind" to be put, get, delete, cas or txn', action?.kind);
  // A read without a response constrains nothing.
  if (isUnknown && action.kind === "get") return null;
  if (action.kind === "txn") {
    if (isUnknown && action.writes?.length === 0) return null;
    const name = (["compare", "writes", "reads"] as const).find(
      (each) => !Array.isArray(action[each]),
    );
    if (name !== undefined) return expected(`"${name}" to be an array`, action[name]);
  }
  const { succeeds, compare, writes, reads } = effectsOf(action, isUnknown);
  // The search would assume that the comparisons of a completed operation have held.
  const mayBeNull = isUnknown || compare.length === 0;
  if (typeof succeeds !== "boolean" && !(succeeds === null && mayBeNull)) {
    const name = action.kind === "cas" ? "swapped" : "succeeded";
    return expected(`"${name}" to be true or false with the outcome ok`, succeeds);
  }
  return (
    findCellProblem(compare, action.kind === "cas" ? "expected" : "value") ??
    findCellProblem(writes, "value") ??
    findCellProblem(reads, "value")
  );
}

function findCellProblem(cells: readonly KeyValue[], field: string): string | null {
  for (const cell of cells) {
    if (!isComparable(cell?.key)) return expected('"key" to be a string', cell?.key);
    if (cell.value !== null && !isComparable(cell.value))
      return expected(`"${field}" to be a string, or null when absent`, cell.value);
  }
  return null;
}

/** Keys and values are compared by identity, which is correct only for primitives. */
function isComparable(value: unknown): boolean {
  return (
    typeof value === "string" ||
    typeof value === "number" ||
    typeof value === "bigint" ||
    typeof value === "boolean"
  );
}

/** A date is ordered like its number. */
function isTime(time: unknown): boolean {
  const value: unknown = time?.valueOf();
  return typeof value === "number" && !Number.isNaN(value);
}

function expected(wanted: string, found: unknown): string {
  return `expected ${wanted}, got ${formatFound(found)}`;
}

function formatFound(found: unknown): string {
  if (typeof found === "string") return JSON.stringify(found);
  if (typeof found === "bigint") return "a bigint";
  return Object(found) === found ? Object.prototype.toString.call(found) : String(found);
}
