/** The header of every etcd response, which names the answering node. */
import type { NodeApi, NodeId, Term } from "@raftarium/node";
import type { Responder } from "@raftarium/protocol/kv";

/** 64-bit FNV-1a of the cluster's name, its highest bit cleared; never 0. */
export function clusterIdOf(clusterName: string): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(clusterName)) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  }
  return BigInt.asUintN(63, hash) || 1n;
}

export class ResponseHeaders {
  readonly #node: Pick<NodeApi<unknown>, "basicStatus">;
  #answerer: Responder;
  #term: Term = 0;

  constructor(clusterName: string, nodeId: NodeId, node: Pick<NodeApi<unknown>, "basicStatus">) {
    this.#node = node;
    this.#answerer = {
      clusterId: clusterIdOf(clusterName),
      memberId: BigInt(nodeId),
      raftTerm: 0n,
    };
  }

  /**
   * In a term that is known already.
   *
   * @param askedId the node that the client asked; null: this one
   */
  inTerm(term: Term, askedId: NodeId | null = null): Responder {
    if (term !== this.#term) {
      this.#term = term;
      this.#answerer = { ...this.#answerer, raftTerm: BigInt(term) };
    }
    return askedId === null ? this.#answerer : { ...this.#answerer, memberId: BigInt(askedId) };
  }

  now(): Responder {
    return this.inTerm(this.#node.basicStatus().term);
  }
}
