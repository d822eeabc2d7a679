/**
 * Tells the attached cluster from another one at the same addresses. A restored or recovered cluster
 * uses the node ids again, so its observations must not be merged with the earlier ones.
 */

/** The ids that a node reports about itself. An id is 0 if the node does not know it. */
export interface NodeIdentity {
  readonly nodeId: bigint;
  readonly clusterId: bigint;
  readonly directoryId: bigint;
}

/** A cluster that has replaced the attached one, and the addresses at which it responded. */
export interface SuccessorCluster {
  readonly clusterId: bigint;
  readonly addresses: readonly string[];
}

export class ClusterIdentity {
  #clusterId: bigint;
  readonly #directoryIds = new Map<bigint, bigint>();

  /** @param clusterId the cluster to observe, or 0 for that of the first node that responds */
  constructor(clusterId: bigint) {
    this.#clusterId = clusterId;
  }

  /** Returns false if the node belongs to another cluster. Remembers the ids of any other node. */
  admit({ nodeId, clusterId, directoryId }: NodeIdentity): boolean {
    if (clusterId === 0n) return true;
    this.#clusterId ||= clusterId;
    if (clusterId !== this.#clusterId) return false;
    // Restoring the same backup again yields the same cluster id, but new directories.
    if (!this.#directoryIds.has(nodeId)) this.#directoryIds.set(nodeId, directoryId);
    return this.#directoryIds.get(nodeId) === directoryId;
  }

  /**
   * Returns another cluster if more of its nodes respond than of this one. A single stray node
   * therefore does not displace a running cluster.
   */
  findSuccessor(
    responding: readonly (NodeIdentity & { readonly address: string })[],
  ): SuccessorCluster | null {
    const own = responding.filter((node) => node.clusterId !== 0n && this.admit(node));
    const foreign = responding.filter((node) => !this.admit(node));
    for (const { clusterId } of foreign) {
      const members = foreign.filter((node) => node.clusterId === clusterId);
      if (nodeCountOf(members) > nodeCountOf(own))
        return { clusterId, addresses: members.map(({ address }) => address) };
    }
    return null;
  }
}

/** Counts a node once, even if it responds at several addresses. */
function nodeCountOf(nodes: readonly NodeIdentity[]): number {
  return new Set(nodes.map(({ nodeId }) => nodeId)).size;
}
