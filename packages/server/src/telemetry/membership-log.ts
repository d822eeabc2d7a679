/** Logs changes of the leader and of this node's membership. */
import { membershipOf, type NodeId, type MembershipState } from "@raftarium/node";
import type { Log } from "../base/logger.ts";
import { exclusionText, type MembershipStatus } from "@raftarium/services";

/**
 * Returns a function to call periodically with the node's status. It logs each change since the
 * previous call. The usual initial state, a voter without a leader, is not logged.
 */
export function createMembershipLog(
  log: Pick<Log, "info" | "warn">,
): (status: MembershipStatus) => void {
  let before: { leaderId: number | null; term: number; membership: MembershipState } = {
    leaderId: null,
    term: 0,
    membership: "voter",
  };
  return (status) => {
    const { id, term, leaderId } = status;
    const membership = membershipOf(status);
    if (membership !== before.membership) logMembership(log, membership, id);
    // Without a leader, a new term is only another election attempt and is not logged.
    if (leaderId !== before.leaderId || (leaderId !== null && term !== before.term)) {
      if (leaderId === id) log.info({ term }, "became leader");
      else if (leaderId !== null) log.info({ term, leaderId }, "following a leader");
      else log.info({ term }, "lost the leader");
    }
    before = { leaderId, term, membership };
  };
}

function logMembership(
  log: Pick<Log, "info" | "warn">,
  membership: MembershipState,
  id: NodeId,
): void {
  switch (membership) {
    case "voter":
      return log.info("became a voter");
    case "learner":
      return log.info("became a learner, which has no vote");
    case "awaited":
      return log.info("waiting to be added to a cluster");
    case "forgotten":
    case "elsewhere":
    case "removed":
    case "superseded":
      return log.warn(exclusionText(membership, id));
  }
}
