/** Decides from a view whether the cluster can commit a write. */
import { canRoundTrip, isParticipating, isQuorum, reachesMajority } from "../reachability.ts";
import { leaderOf, termAt, type ClusterNode, type ClusterView } from "../view.ts";

export type WriteStatus =
  | "available"
  /** The leader still has its majority, but is about to observe a later term. */
  | "challenged"
  /** The leader has not committed an entry of its own term yet. */
  | "first-commit"
  | "transfer"
  | "disk-full"
  | "no-leader"
  | "no-majority";

export function canCommit(status: WriteStatus): boolean {
  return status === "available" || status === "challenged";
}

export function assessWrites(view: ClusterView): WriteStatus {
  const leader = leaderOf(view);
  const status = isParticipating(leader) ? assessLeader(view, leader) : null;
  if (status !== null) return status;
  return view.nodes.some((node) => reachesMajority(view, node)) ? "no-leader" : "no-majority";
}

/** Returns null if no quorum would accept the leader's entries. */
function assessLeader(view: ClusterView, leader: ClusterNode): WriteStatus | null {
  const formQuorum = (nodes: readonly ClusterNode[]): boolean =>
    isQuorum(
      nodes.map(({ nodeId }) => nodeId),
      leader.configuration,
    );
  const reached = view.nodes.filter(({ nodeId }) =>
    canRoundTrip(view, leader.nodeId, nodeId, "append"),
  );
  // Term 0 means that a node has not reported its state.
  const followers = reached.filter(({ term }) => term > 0 && term <= leader.term);
  if (!formQuorum(followers)) return null;
  if (leader.transferTargetId !== null) return "transfer";
  if (leader.disk.full || !formQuorum(followers.filter(({ disk }) => !disk.full)))
    return "disk-full";
  if ((termAt(leader, leader.commitIndex) ?? leader.term) < leader.term) return "first-commit";
  return reached.some(({ term }) => term > leader.term) ? "challenged" : "available";
}
