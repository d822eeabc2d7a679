/** Detects nodes without data, and a cluster that cannot continue because of them. */
import { leaderOf, votersOf, type ClusterNode, type ClusterView } from "@raftarium/observer";

/** Returns true if the node has lost its data directory, or is new and has received nothing yet. */
export function hasNoData({ known, configuration, lastIndex, program }: ClusterNode): boolean {
  return known && program === undefined && lastIndex === 0 && configuration.voters.length === 0;
}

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
