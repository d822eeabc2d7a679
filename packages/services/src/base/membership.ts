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
    `remove it (raftarium client member remove ${id}), add its address again (member add --learner), ` +
    "and start it with the assigned id, join: true, and a new dataDir";
  switch (exclusion) {
    case "forgotten":
      return (
        `is excluded: the cluster knows node ${id} by another data directory, and this one lacks its ` +
        `votes and acknowledged entries. If node ${id} runs elsewhere, leave it alone: correct the id ` +
        "in this node's file, and use a new dataDir. Otherwise point dataDir at the original " +
        `directory, never at an older copy. Only if node ${id} has lost it, ${rejoinAdvice}`
      );
    case "elsewhere":
      return (
        "is excluded: it bootstrapped a cluster of its own, but another cluster lists it as a member. " +
        "If this node has your data, stop the other nodes, which lacked join: true, and restart this " +
        `one. Only if the other cluster has your data, replace this node there: ${rejoinAdvice}`
      );
    case "removed":
      return "was removed from the cluster; stop it, and keep its data until you know that the cluster is healthy";
    case "superseded":
      return (
        "is excluded: the cluster was restored from a backup or recovered from another node's directory, " +
        "and continues without this node; stop it, and keep its data until you know that the cluster lacks none of it"
      );
  }
}

/**
 * Explains that a node is excluded because its peers expect it at another address. Returns null if
 * they do not, or if it has another exclusion, which a move would not end.
 */
export function unexpectedAddressText({
  id,
  expectedAt,
  exclusion,
}: Pick<RaftStatus, "id" | "expectedAt" | "exclusion">): string | null {
  if (expectedAt === undefined || exclusion !== undefined) return null;
  return (
    `is excluded: the others expect node ${id} at ${expectedAt}, not here. If this is a copy of its ` +
    `data, stop it. If its file was copied for another node, correct the id, and use a new dataDir. ` +
    `Only to move node ${id} here with its data, stop the process at the old address, and update the member ` +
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
