/**
 * Preconditions for membership changes. Each check throws an error that says what to do, and its
 * `operation` argument completes the message "cannot …".
 */
import { NODES_MAX } from "@raftarium/faults";
import { isExcluded, leaderOf, formatList, type ClusterNode } from "@raftarium/observer";
import type { ClusterController } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { failedPrecondition } from "../base/errors.ts";

export function createMembershipChecks(cluster: ClusterController, stream: ObservationStream) {
  function requireLeader(operation: string): ClusterNode {
    const leader = leaderOf(stream.view());
    if (leader !== undefined && cluster.leader() !== undefined) return leader;
    throw failedPrecondition(
      `cannot ${operation}: expected a leader that a majority follows, but there is none; wait for an ` +
        "election, or restart nodes",
    );
  }

  return {
    requireNotFrozen(operation: string): void {
      if (!cluster.frozen()) return;
      throw failedPrecondition(
        `cannot ${operation}: expected the cluster to be running, but it is frozen; thaw it first`,
      );
    },
    requireLeader,
    /** Throws if the cluster already has the maximum number of nodes that the web UI can show. */
    requireCapacity(operation: string): void {
      const count = cluster.processes().length;
      if (count < NODES_MAX) return;
      throw failedPrecondition(
        `cannot ${operation}: expected at most ${NODES_MAX} nodes, and there are ${count}; remove one first`,
      );
    },
    /**
     * Throws unless a majority of the remaining voters is available to commit the removal and
     * continue.
     */
    requireRemainingQuorum(operation: string, nodeId: number): void {
      const { voters } = requireLeader(operation).configuration;
      const remaining = voters.filter((voter) => voter !== nodeId);
      if (remaining.length === 0) {
        throw failedPrecondition(
          `cannot ${operation}: expected another voter to remain, but it is the only one; add a ` +
            "node first",
        );
      }
      const excluded = new Set(
        stream
          .view()
          .nodes.filter(isExcluded)
          .map((node) => node.nodeId),
      );
      const alive = cluster
        .processes()
        .filter((each) => each.health === "running" && remaining.includes(each.nodeId))
        .filter((each) => !excluded.has(each.nodeId));
      if (alive.length * 2 > remaining.length) return;
      throw failedPrecondition(
        `cannot ${operation}: expected a majority of the remaining voters (${formatList(remaining)}) to ` +
          `be running, found ${alive.length} of ${remaining.length}; restart the others first`,
      );
    },
  };
}
