/** Logs whom a node follows, and whether it is a member. */
import type { Exclusion, NodeId, RaftStatus } from "@raftarium/node";
import type { Log } from "../base/logger.ts";

/** `removed`: the removal is committed. `awaited`: the node has yet to learn that it was added. */
export type Membership = "voter" | "learner" | "awaited" | Exclusion;

type MembershipStatus = Pick<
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

export function membershipOf(status: Omit<MembershipStatus, "term" | "leaderId">): Membership {
  const { id, role, configuration, configurationIndex, commitIndex, exclusion } = status;
  if (exclusion !== undefined) return exclusion;
  const { voters, votersOutgoing, learners, addresses } = configuration;
  if (voters.includes(id) || votersOutgoing.includes(id)) return "voter";
  if (learners.includes(id)) return "learner";
  // Ids ascend, and the configuration remembers the highest: a node with a higher one is yet to be
  // added.
  if (!Object.keys(addresses).some((known) => Number(known) >= id)) return "awaited";
  // A leader that is being removed leads until its removal is committed; a removal that is not
  // committed may still be undone.
  return role === "leader" || configurationIndex > commitIndex ? "voter" : "removed";
}

/**
 * Returns a function to call with the node's status, at each tick or less often. It logs each
 * change since the last call. At first it doesn't log the normal case: a voter that has yet to hear
 * a leader.
 */
export function createMembershipLog(
  log: Pick<Log, "info" | "warn">,
): (status: MembershipStatus) => void {
  let before: { leaderId: number | null; term: number; membership: Membership } = {
    leaderId: null,
    term: 0,
    membership: "voter",
  };
  return (status) => {
    const { id, term, leaderId } = status;
    const membership = membershipOf(status);
    if (membership !== before.membership) logMembership(log, membership, id);
    // Without a leader a new term is only one more attempt to elect one.
    if (leaderId !== before.leaderId || (leaderId !== null && term !== before.term)) {
      if (leaderId === id) log.info({ term }, "became leader");
      else if (leaderId !== null) log.info({ term, leaderId }, "follows a leader");
      else log.info({ term }, "has no leader");
    }
    before = { leaderId, term, membership };
  };
}

/** Why a node takes no part, and how to bring it back. */
export function exclusionText(exclusion: Exclusion, id: NodeId): string {
  const anew =
    `remove it (raft-client member remove ${id}), add its address again (member add), and start ` +
    "it with the id that it is given, join: true, and an empty data directory";
  switch (exclusion) {
    case "forgotten":
      return (
        `takes no part: the cluster knows node ${id} by another data directory, and what it ` +
        `promised is not in this one; bring that directory back, or ${anew}`
      );
    case "elsewhere":
      return `takes no part: it founded a cluster of its own, and is a member of another one; ${anew}`;
    case "removed":
      return "was removed from the cluster; it can be ended, and its data deleted";
    case "superseded":
      return (
        "takes no part: the cluster was recovered from another node's directory, and goes on without " +
        "this one; end it, and keep its data until you know that the cluster lacks none of it"
      );
  }
}

/** The same for one that is elsewhere than the others expect; null: it isn't, as far as it knows. */
export function misplacedText({
  id,
  expectedAt,
}: Pick<RaftStatus, "id" | "expectedAt">): string | null {
  if (expectedAt === undefined) return null;
  return (
    `takes no part: the others expect node ${id} at ${expectedAt}, not here. If this is a copy of its ` +
    `data, end it. If node ${id} is to be here, end what runs there, and tell a leader ` +
    `(raft-client member update ${id} ADDRESS); without a leader, correct its address in the files of ` +
    "the others, and restart them"
  );
}

function logMembership(log: Pick<Log, "info" | "warn">, membership: Membership, id: NodeId): void {
  switch (membership) {
    case "voter":
      return log.info("votes from now on");
    case "learner":
      return log.info("is a learner: it has no vote");
    case "awaited":
      return log.info("waits to be added to a cluster");
    case "forgotten":
    case "elsewhere":
    case "removed":
    case "superseded":
      return log.warn(exclusionText(membership, id));
  }
}
