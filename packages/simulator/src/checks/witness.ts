/**
 * A quick proof of linearizability: an order is given, and only its consistency with the history is
 * checked (Herlihy and Wing 1990, section 2). The log gives an order for nearly every run; if that
 * one fails, there may still be another.
 */
import type { Operation } from "@raftarium/linearizability";
import { answered } from "../base/commands.ts";
import { Model } from "./model.ts";

/**
 * The place in the order at which an operation took effect; null: none. Reads come after the write
 * at the same place.
 */
export interface Placed {
  readonly operation: Operation;
  readonly place: number | null;
}

/** Whether the operations, in the order of their places, explain all answers. */
export function isWitness(placed: readonly Placed[]): boolean {
  const happened = placed.filter(({ place }) => place !== null);
  // Every answered operation has a place, and no failed one has.
  const isComplete = placed.every(
    ({ operation: { outcome }, place }) =>
      outcome === "unknown" || (outcome === "ok") === (place !== null),
  );
  if (!isComplete) return false;
  const order = happened.toSorted(
    (left, right) => left.place! - right.place! || left.operation.call - right.operation.call,
  );
  const model = new Model();
  let now = Number.NEGATIVE_INFINITY;
  for (const { operation } of order) {
    const { action, call, outcome } = operation;
    now = Math.max(now, call);
    if (operation.return !== null && operation.return < now) return false;
    const answer = model.apply(action)!;
    // What the client was never answered is not compared.
    const isSame = JSON.stringify(answered(action, answer)) === JSON.stringify(action);
    if (outcome === "ok" && !isSame) return false;
  }
  return true;
}
