/**
 * Assigns a client's overlapping operations to separate lanes, so that their bars do not overlap.
 */
import type { Operation } from "../history.ts";

/** Maximum number of lanes per client. Further concurrent bars are drawn on top of others. */
const LANES_MAX = 12;

export interface LaneAssignment {
  /** The lane of each operation within its client's row, starting at 0. */
  readonly laneByOperation: readonly number[];
  /** The number of lanes that each client needs. */
  readonly counts: ReadonlyMap<number, number>;
}

/**
 * Puts each operation in the first lane that is free at its call time. An operation without a
 * response never frees its lane.
 */
export function assignLanes(history: readonly Operation[]): LaneAssignment {
  const laneByOperation = history.map(() => 0);
  /** For each client, the latest operation in each of its lanes. */
  const latestByClient = new Map<number, Operation[]>();
  const byCall = history.map((operation, at) => ({ operation, at }));
  byCall.sort((left, right) => left.operation.call - right.operation.call);
  for (const { operation, at } of byCall) {
    const latest = latestByClient.get(operation.client) ?? [];
    latestByClient.set(operation.client, latest);
    const lane = chooseLane(latest, operation);
    latest[lane] = operation;
    laneByOperation[at] = lane;
  }
  const counts = new Map([...latestByClient].map(([client, latest]) => [client, latest.length]));
  return { laneByOperation, counts };
}

function chooseLane(latest: readonly Operation[], operation: Operation): number {
  const free = latest.findIndex((before) => isOver(before, operation));
  if (free !== -1) return free;
  if (latest.length < LANES_MAX) return latest.length;
  const ends = latest.map(endOf);
  return ends.indexOf(Math.min(...ends));
}

function isOver(before: Operation, { call }: Operation): boolean {
  const end = endOf(before);
  return end < call || (end === call && before.call < call);
}

function endOf(operation: Operation): number {
  return operation.return ?? Number.POSITIVE_INFINITY;
}
