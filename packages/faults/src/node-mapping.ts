/** Adapts recorded actions to a cluster in which other nodes lead. */
import type { NodeId } from "@raftarium/raft";
import type { ActionKind, ClusterAction } from "./action.ts";
import { formatAction } from "./actions.ts";
import { isHostFault } from "./host-faults.ts";

/** The cluster time for which a replay waits for the leader that an action needs. */
export const LEADER_WAIT_US = 5_000_000;

const NODE_FIELDS = new Set(["nodeId", "nodeIds", "leaderId", "source", "target", "groups"]);
const LINK_KINDS: readonly ActionKind[] = ["link", "links", "partition"];

/** Returns the action with each of its node ids replaced. */
export function mapNodeIds(action: ClusterAction, map: (nodeId: NodeId) => NodeId): ClusterAction {
  function visit(value: unknown, name: string): unknown {
    if (Array.isArray(value)) return value.map((item) => visit(item, name));
    if (typeof value === "number") return NODE_FIELDS.has(name) ? map(value) : value;
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, visit(item, key)]));
  }
  return visit(action, "") as ClusterAction;
}

export function needsLeader(action: ClusterAction): action is ClusterAction & { leaderId: NodeId } {
  return "leaderId" in action && action.leaderId !== undefined;
}

/**
 * Maps the node ids of one replay. If an action finds another leader than the recorded one, the two
 * nodes swap ids from then on, so that a later restart reaches the node that has crashed.
 */
export class NodeMapping {
  /** Sentences on where the replay may differ from the recorded run. */
  readonly differences: string[] = [];
  readonly #swaps: (readonly [NodeId, NodeId])[] = [];
  #hasLinkFaults = false;
  #hasNodeSettings = false;

  /** Returns the action to perform, or null if it needs a leader and there is none. */
  adapt(action: ClusterAction, leaderId: NodeId | null): ClusterAction | null {
    if (needsLeader(action)) {
      if (leaderId === null) {
        this.differences.push(`"${formatAction(action)}" needs a leader, but none was elected.`);
        return null;
      }
      const expectedId = this.#map(action.leaderId);
      if (expectedId !== leaderId) this.#swap(expectedId, leaderId);
    }
    const { kind } = action;
    this.#hasLinkFaults = kind !== "heal" && (this.#hasLinkFaults || LINK_KINDS.includes(kind));
    this.#hasNodeSettings ||= kind === "sites" || isHostFault(action);
    return mapNodeIds(action, (nodeId) => this.#map(nodeId));
  }

  #swap(expectedId: NodeId, leaderId: NodeId): void {
    this.#swaps.push([expectedId, leaderId]);
    if (!this.#hasLinkFaults && !this.#hasNodeSettings) return;
    this.differences.push(
      `Node ${leaderId} was the leader instead of node ${expectedId}, so earlier faults may have had another effect.`,
    );
  }

  #map(nodeId: NodeId): NodeId {
    return this.#swaps.reduce((id, [a, b]) => (id === a ? b : id === b ? a : id), nodeId);
  }
}
