/**
 * Assigns a client's overlapping operations to separate lanes, so that their bars do not overlap.
 */
import type { Operation } from "../history.ts";

/** Maximum number of lanes per client. Further concurrent bars are drawn on top of others. */
const LANES_MAX = 12;

export interface LaneAssignment {
  /** The lane of each operation within its client's row, starting at 0. */
  readonly of: readonly number[];
  /** The number of lanes that each client needs. */
  readonly counts: ReadonlyMap<number, number>;
}

/**
 * Puts each operation in the first lane that is free at its call time. An operation without a
 * response never frees its lane.
 */
export function assignLanes(history: readonly Operation[]): LaneAssignment {
  const of = history.map(() => 0);
  const lastOf = new Map<number, Operation[]>();
  const byCall = history.map((operation, at) => ({ operation, at }));
  byCall.sort((left, right) => left.operation.call - right.operation.call);
  for (const { operation, at } of byCall) {
    const last = lastOf.get(operation.client) ?? [];
    lastOf.set(operation.client, last);
    const free = last.findIndex((before) => isOver(before, operation));
    if (free !== -1) of[at] = free;
    else if (last.length < LANES_MAX) of[at] = last.length;
    else of[at] = firstToEnd(last);
    last[of[at]] = operation;
  }
  const counts = new Map([...lastOf].map(([client, last]) => [client, last.length]));
  return { of, counts };
}

function isOver(before: Operation, { call }: Operation): boolean {
  const end = endOf(before);
  return end < call || (end === call && before.call < call);
}

function firstToEnd(last: readonly Operation[]): number {
  const ends = last.map(endOf);
  return ends.indexOf(Math.min(...ends));
}

function endOf(operation: Operation): number {
  return operation.return ?? Number.POSITIVE_INFINITY;
}
