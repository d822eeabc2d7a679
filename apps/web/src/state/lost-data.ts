/** Detects a cluster that cannot continue because too many nodes have lost their data. */
import { hasNoData, leaderOf, votersOf, type ClusterView } from "@raftarium/observer";

/** Returns the voters without data if the others are no majority, and otherwise an empty list. */
export function findLostMajority(view: ClusterView): readonly number[] {
  if (leaderOf(view) !== undefined) return [];
  const voters = votersOf(view);
  const lost = view.nodes.filter((node) => hasNoData(node) && voters.includes(node.nodeId));
  // A node that is still starting may know that the empty ones are not voters.
  const isStarting = view.nodes.some(
    ({ health, known }) => !known && (health === "starting" || health === "running"),
  );
  return isStarting || 2 * lost.length < voters.length ? [] : lost.map(({ nodeId }) => nodeId);
}
