/** Formats the reason that a voter reported for its refusal, in the same words everywhere. */
import type { RefusedVote } from "@raftarium/observer";
import type { NodeId } from "@raftarium/raft";
import { formatNodes } from "./format.ts";

interface Refusals {
  readonly rejected: readonly NodeId[];
  /** The reasons of those voters that reported one. */
  readonly refusals: readonly RefusedVote[];
}

/** Returns a predicate whose subject is the voter, such as "still had a leader". */
export function formatRefusalReason(
  { why, heededId }: RefusedVote,
  nameOf: (nodeId: NodeId) => string = (nodeId) => `node ${nodeId}`,
): string {
  switch (why) {
    case "hears-leader":
      return "still had a leader";
    case "has-voted":
      return heededId === null ? "had voted" : `voted for ${nameOf(heededId)}`;
    case "longer-log":
      return "had a newer log";
    case "later-term":
      return "had a later term";
  }
}

/** Groups the voters by a clause such as "they had a newer log", which is empty if unknown. */
export function groupRefusals({
  rejected,
  refusals,
}: Refusals): readonly { readonly voters: readonly NodeId[]; readonly clause: string }[] {
  const byReason = Map.groupBy(
    rejected.toSorted((a, b) => a - b),
    (voter) => {
      const refusal = refusals.find(({ from }) => from === voter);
      return refusal === undefined ? "" : formatRefusalReason(refusal);
    },
  );
  return [...byReason].map(([reason, voters]) => {
    const [voter, ...others] = voters;
    const clause = others.length > 0 ? `they ${reason}` : `it ${reason}`;
    const isOwnVote = clause === `it voted for node ${voter}`;
    return { voters, clause: isOwnVote ? "it voted for itself" : reason && clause };
  });
}

/** Returns one text for each reason, such as "nodes 2 and 3 refused, because they had a newer log". */
export function formatRefusals(election: Refusals): readonly string[] {
  return groupRefusals(election).map(
    ({ voters, clause }) => `${formatNodes(voters)} refused${clause && `, because ${clause}`}`,
  );
}
