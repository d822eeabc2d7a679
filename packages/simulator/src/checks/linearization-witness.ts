/**
 * Verifies linearizability quickly by checking that a given order, the witness, is consistent with
 * the history (Herlihy and Wing 1990, section 2). The log order is a witness for nearly every run.
 * If it is not, another valid order may still exist.
 */
import type { Operation } from "@raftarium/linearizability";
import { withResult } from "../base/commands.ts";
import { ReferenceModel } from "./reference-model.ts";

/**
 * An operation and its position in the proposed order, or null if it never took effect. A read is
 * positioned after the last write that it observed.
 */
export interface OrderedOperation {
  readonly operation: Operation;
  readonly order: number | null;
}

/** Returns true if the proposed order respects real time and explains every response. */
export function isWitness(ordered: readonly OrderedOperation[]): boolean {
  const happened = ordered.filter(({ order }) => order !== null);
  // Every successful operation must have a position in the proposed order, and no failed operation
  // may have one.
  const isComplete = ordered.every(
    ({ operation: { outcome }, order }) =>
      outcome === "unknown" || (outcome === "ok") === (order !== null),
  );
  if (!isComplete) return false;
  const sorted = happened.toSorted(
    (left, right) => left.order! - right.order! || left.operation.call - right.operation.call,
  );
  const model = new ReferenceModel();
  let now = Number.NEGATIVE_INFINITY;
  for (const { operation } of sorted) {
    const { action, call, outcome } = operation;
    now = Math.max(now, call);
    if (operation.return !== null && operation.return < now) return false;
    const result = model.apply(action)!;
    // Only successful operations have a result to compare.
    const isSame = JSON.stringify(withResult(action, result)) === JSON.stringify(action);
    if (outcome === "ok" && !isSame) return false;
  }
  return true;
}
