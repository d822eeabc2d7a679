/**
 * What must hold before a change of the members is begun; each is refused with what to do. `what`
 * completes "cannot …".
 */
import { NODES_MAX } from "@raftarium/faults";
import { isExcluded, leaderOf, listWords, type ClusterNode } from "@raftarium/observer";
import type { Cluster } from "../cluster/cluster.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";
import { notNow } from "../base/errors.ts";

export function createMembershipChecks(cluster: Cluster, stream: ObservationStream) {
  function requireLeader(what: string): ClusterNode {
    const leader = leaderOf(stream.view());
    if (leader !== undefined && cluster.leader() !== undefined) return leader;
    throw notNow(
      `cannot ${what}: expected a leader that a majority follows, but there is none; wait for an ` +
        "election, or bring nodes back",
    );
  }

  return {
    requireTime(what: string): void {
      if (!cluster.frozen()) return;
      throw notNow(`cannot ${what}: expected time to run, but it is frozen; thaw it first`);
    },
    requireLeader,
    /** One more node has a place on the page. */
    requireRoom(what: string): void {
      const count = cluster.processes().length;
      if (count < NODES_MAX) return;
      throw notNow(
        `cannot ${what}: expected at most ${NODES_MAX} nodes, and there are ${count}; remove one first`,
      );
    },
    /** The remaining voters can commit the change, and go on afterwards. */
    requireOthers(what: string, nodeId: number): void {
      const { voters } = requireLeader(what).configuration;
      const left = voters.filter((voter) => voter !== nodeId);
      if (left.length === 0) {
        throw notNow(
          `cannot ${what}: expected another voter to go on without it, but it is the only one; add a ` +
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
        .filter((each) => each.health === "running" && left.includes(each.nodeId))
        .filter((each) => !excluded.has(each.nodeId));
      if (alive.length * 2 > left.length) return;
      throw notNow(
        `cannot ${what}: expected a majority of the voters that are left (${listWords(left)}) to ` +
          `run, but only ${alive.length} of ${left.length} do; bring others back first`,
      );
    },
  };
}
