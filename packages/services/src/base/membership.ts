/** Explains to the operator why a node is excluded. */
import type { Exclusion, NodeId, RaftStatus } from "@raftarium/node";

export type MembershipStatus = Pick<
  RaftStatus,
  | "id"
  | "role"
  | "term"
  | "leaderId"
  | "configuration"
  | "configurationIndex"
  | "commitIndex"
  | "exclusion"
>;

/** Explains why a node is excluded from the cluster, and how to bring it back. */
export function exclusionText(exclusion: Exclusion, id: NodeId): string {
  const rejoinAdvice =
    `remove it (raftarium client member remove ${id}), add its address again (member add), and start ` +
    "it with the assigned id, join: true, and an empty data directory";
  switch (exclusion) {
    case "forgotten":
      return (
        `is excluded: the cluster knows node ${id} by another data directory, and this one lacks its ` +
        `votes and acknowledged entries; restore that directory, or ${rejoinAdvice}`
      );
    case "elsewhere":
      return (
        "is excluded: it bootstrapped a cluster of its own, but another cluster lists it as a member. " +
        "If this node has your data, stop the other nodes, which lacked join: true, and restart this " +
        `one. Only if the other cluster has your data, replace this node there: ${rejoinAdvice}`
      );
    case "removed":
      return "was removed from the cluster; it can be stopped, and its data deleted";
    case "superseded":
      return (
        "is excluded: the cluster was restored from a backup or recovered from another node's directory, " +
        "and continues without this node; stop it, and keep its data until you know that the cluster lacks none of it"
      );
  }
}

/**
 * Explains that a node is excluded because its peers expect it at another address. Returns null if
 * they do not.
 */
export function unexpectedAddressText({
  id,
  expectedAt,
}: Pick<RaftStatus, "id" | "expectedAt">): string | null {
  if (expectedAt === undefined) return null;
  return (
    `is excluded: the others expect node ${id} at ${expectedAt}, not here. If this is a copy of its ` +
    `data, stop it. To move node ${id} here, stop the process at the old address, and update the member ` +
    `(raftarium client member update ${id} ADDRESS); without a leader, list every member with its current ` +
    `address under peers on all nodes, and restart them. ${FORCE_MOVE_ADVICE}`
  );
}

const FORCE_MOVE_ADVICE = "If a voter cannot take part, see raftarium node --force-move";

/** Explains that a node waits for a unanimous election. Returns null if it does not. */
export function awaitedVotersText({
  awaitedVoters,
}: Pick<RaftStatus, "awaitedVoters">): string | null {
  if (awaitedVoters === undefined) return null;
  return (
    "peers differs from the log for half of the voters or more. If they have moved, every voter must " +
    `run with the corrected peers (no vote yet from: ${awaitedVoters.join(", ")}). ${FORCE_MOVE_ADVICE}`
  );
}
