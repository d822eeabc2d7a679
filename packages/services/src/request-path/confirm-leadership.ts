/** Confirms leadership for requests that read leader-only state, which is not in the log. */
import type { NodeApi, ProposalOutcome } from "@raftarium/node";

/**
 * Uses a linearizable read to confirm that this node is still the leader, and so that its
 * leader-only state is not stale. The outcome is reported like that of a proposal with no effect.
 */
export function confirmLeadership(
  node: Pick<NodeApi<unknown>, "basicStatus" | "read">,
  done: (outcome: ProposalOutcome<null>) => void,
): void {
  const { role, term, leaderId } = node.basicStatus();
  if (role !== "leader") return done({ kind: "refused", reason: "not-leader", leaderId });
  node.read((outcome) => {
    const now = node.basicStatus();
    const isStillLeader = now.role === "leader" && now.term === term;
    if (outcome.kind === "ready" && isStillLeader) {
      done({ kind: "applied", index: outcome.index, term, result: null });
    } else done({ kind: "refused", reason: "not-leader", leaderId: now.leaderId });
  });
}
