/**
 * Builds the header of every etcd response, which identifies the cluster, the responding node and
 * its term.
 */
import type { NodeApi, NodeId, Term } from "@raftarium/node";
import type { ResponderIdentity } from "@raftarium/protocol/kv";
import { bytesOf } from "@raftarium/bytes";

/**
 * Returns the cluster id: the 64-bit FNV-1a hash of the name, with the highest bit cleared, and
 * never 0.
 */
export function clusterIdOf(clusterName: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytesOf(clusterName)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  return BigInt.asUintN(63, hash) || 1n;
}

export class ResponseHeaders {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus">;
  #fields: ResponderIdentity;
  #term: Term = 0;

  constructor(clusterName: string, nodeId: NodeId, node: Pick<NodeApi<unknown>, "basicStatus">) {
    this.#node = node;
    this.#fields = {
      clusterId: clusterIdOf(clusterName),
      memberId: BigInt(nodeId),
      raftTerm: 0n,
    };
  }

  /**
   * Returns the header fields for a given term.
   *
   * @param contactedId the node that the client contacted, or null for this node
   */
  inTerm(term: Term, contactedId: NodeId | null = null): ResponderIdentity {
    if (term !== this.#term) {
      this.#term = term;
      this.#fields = { ...this.#fields, raftTerm: BigInt(term) };
    }
    return contactedId === null ? this.#fields : { ...this.#fields, memberId: BigInt(contactedId) };
  }

  now(): ResponderIdentity {
    return this.inTerm(this.#node.basicStatus().term);
  }
}
