/**
 * Formats the reason for a role change. The text is shown to users, and released programs also read
 * it.
 */
import type { NodeId, RoleReason, Term } from "@raftarium/raft";

const EXCLUDED = {
  forgotten: "the cluster knows it by another data directory",
  elsewhere: "it founded a cluster of its own, and is a member of another one",
  removed: "it was removed while it was away",
  superseded: "the cluster was recovered without it",
} as const;

/**
 * Formats a reason, such as "heard no leader for 41 ticks" or "won with the votes of itself, 1 and
 * 2".
 *
 * @param nodeId the node whose role changed.
 * @param term the node's term after the change.
 * @param formatTicks formats a duration that is given in ticks.
 */
export function reasonText(
  reason: RoleReason,
  nodeId: NodeId,
  term: Term,
  formatTicks: (ticks: number) => string = (ticks) => `${ticks} ticks`,
): string {
  switch (reason.kind) {
    case "heard-no-leader":
      return `heard no leader for ${formatTicks(reason.ticks)}`;
    case "heard-no-majority":
      return `heard no majority for ${formatTicks(reason.ticks)}`;
    case "undecided":
      return "the election before was not decided in time";
    case "told-to-campaign":
      return "was made to time out";
    case "leader-handed-over":
      return "the leader handed over to it";
    case "would-win":
      return "a majority would vote for it";
    case "votes-alone":
      return "no other vote is needed";
    case "won":
      return `won with the votes of ${votersText(reason.votes, nodeId)}`;
    case "voted":
      return `voted for ${reason.candidateId}`;
    case "heard-leader":
      return `${reason.leaderId} leads term ${term}`;
    case "heard-term":
      return `heard of term ${term} from ${reason.from}`;
    case "refused":
      return "a majority refused its vote";
    case "withdrew":
      return `withdrew in favor of ${reason.rivalId}`;
    case "became-voter":
      return "became a voter";
    case "lost-vote":
      return "is not a voter any more";
    case "removed":
      return "the configuration without it is committed";
    case "excluded":
      return EXCLUDED[reason.exclusion];
  }
}

/** Formats a list of voters from the point of view of `nodeId`, such as "itself, 1 and 4". */
export function votersText(votes: readonly NodeId[], nodeId: NodeId): string {
  const others = votes.filter((voter) => voter !== nodeId).toSorted((a, b) => a - b);
  return formatList(others.length === votes.length ? others : ["itself", ...others]);
}

/** Formats a list in English: "1", "1 and 2" or "1, 2 and 3". */
export function formatList(items: readonly (string | number)[]): string {
  if (items.length <= 1) return items.join("");
  return `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}
