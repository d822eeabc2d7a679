/** Counts the voters' checksums and hashes. Only a majority of all voters confirms a value. */
import type { Configuration, NodeId } from "@raftarium/raft";
import { UNKNOWN_CHECKSUM, differ } from "../../values/checksums.ts";
import { isQuorum } from "../base/ports.ts";

export interface Tally {
  /** The majority's value at each position, or `UNKNOWN_CHECKSUM` if no value has a majority. */
  readonly values: number[];
  /** True if every position has a majority, so that further votes would change nothing. */
  readonly isFinal: boolean;
  /** The first position at which voters differ without a majority, or -1. */
  readonly tiedAt: number;
}

/** Tallies lists of `count` values. A voter that is outvoted has no vote at later positions. */
export function tally(
  configuration: Configuration,
  votes: readonly (readonly [NodeId, readonly number[]])[],
  count: number,
): Tally {
  const isMajority = (some: typeof votes): boolean =>
    isQuorum(
      configuration,
      some.map(([id]) => id),
    );
  let remaining = votes.filter(([, list]) => list.length === count);
  const hasQuorum = isMajority(remaining);
  // Fast path: usually all voters agree at every position.
  const firstList = remaining[0]?.[1] ?? [];
  if (
    hasQuorum &&
    remaining.every(([, list]) => list.every((value, at) => value === firstList[at]))
  )
    return { values: [...firstList], isFinal: true, tiedAt: -1 };
  const values: number[] = [];
  let [isFinal, tiedAt] = [true, -1];
  for (let at = 0; at < count; at += 1) {
    const first = remaining[0]?.[1][at];
    if (hasQuorum && remaining.every(([, list]) => list[at] === first)) {
      values.push(first!);
      continue;
    }
    const cast = remaining.map(([, list]) => list[at]!);
    const winner = cast.find((value) =>
      isMajority(remaining.filter(([, list]) => list[at] === value)),
    );
    values.push(winner ?? UNKNOWN_CHECKSUM);
    if (winner !== undefined)
      remaining = remaining.filter(([, list]) => !differ(winner, list[at]!));
    else {
      isFinal = false;
      if (tiedAt < 0 && cast.some((left) => cast.some((right) => differ(left, right)))) tiedAt = at;
    }
  }
  return { values, isFinal, tiedAt };
}
