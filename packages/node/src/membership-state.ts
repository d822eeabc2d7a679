/** Classifies a node's membership. */
import { isRetiredId, type Exclusion, type RaftStatus } from "@raftarium/raft";

/**
 * A node's membership. It is `awaited` until it learns that it was added, and `removed` once its
 * removal is committed.
 */
export type MembershipState = "voter" | "learner" | "awaited" | Exclusion;

type Status = Pick<
  RaftStatus,
  "id" | "role" | "configuration" | "configurationIndex" | "commitIndex" | "exclusion"
>;

export function membershipOf(status: Status): MembershipState {
  const { id, role, configuration, configurationIndex, commitIndex, exclusion } = status;
  if (exclusion !== undefined) return exclusion;
  const { voters, votersOutgoing, learners } = configuration;
  if (voters.includes(id) || votersOutgoing.includes(id)) return "voter";
  if (learners.includes(id)) return "learner";
  if (!isRetiredId(configuration, id)) return "awaited";
  // A leader that is being removed leads until the removal is committed. An uncommitted removal may
  // still be undone.
  return role === "leader" || configurationIndex > commitIndex ? "voter" : "removed";
}
