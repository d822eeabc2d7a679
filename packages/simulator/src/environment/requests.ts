/** Defines the requests that a virtual node receives and the replies that it sends. */
import type { KvMachine, KvResponse, KvResult, RangeRequest } from "@raftarium/kv";
import type { NodeApi, SessionNotice, StateMachine } from "@raftarium/node";
import type { ClientView } from "@raftarium/observer";

/** Returns the client identity that observers display. */
export function clientIdentityOf(name: string | undefined): ClientView {
  return name === undefined ? { address: "", agent: "" } : { address: name, agent: name, id: name };
}

/** A client request to one node. */
export interface NodeRequest {
  /** The encoded write, or null for a read or a lease renewal. */
  readonly command: Uint8Array | null;
  /** The key range of a read, otherwise null. */
  readonly range: RangeRequest | null;
  /** The ID of the lease to renew. If set, `command` and `range` are null. */
  readonly renews?: bigint;
  /** The client's name, if it has one. */
  readonly client?: string | undefined;
  /** If true, the node serves the read from its local state, which may be stale. */
  readonly serializable: boolean;
  /** The ID that the client assigned to the request, if any. */
  readonly requestId: string | null;
  /** The client's timeout for this request. */
  readonly timeoutMs: number;
}

/** Response to a lease renewal. `ttl` is in seconds, and is 0 if the lease no longer exists. */
export interface LeaseRenewal {
  readonly kind: "renewed";
  readonly revision: number;
  readonly ttl: number;
}

export type NodeResponse = KvResponse | LeaseRenewal;

/**
 * A node's reply to a request. For a command that opens a session, `response` is null and `index`
 * is the new session's ID.
 */
export type NodeReply =
  | { readonly outcome: "ok"; readonly index: number; readonly response: NodeResponse | null }
  | NodeRejection;

export interface NodeRejection {
  readonly outcome: "failed" | "unknown";
  readonly message: string;
  /** True if the forwarding node may retry the request with another leader. */
  readonly isRetryable: boolean;
  /** True if the store or the session layer rejected the request, so retrying is pointless. */
  readonly isFinal?: boolean;
  /** True if the node is no longer a member. */
  readonly isRemoved?: boolean;
  /** The reason and log index of a rejection by the session layer, if there was one. */
  readonly notice?: { readonly index: number; readonly session: SessionNotice["session"] };
}

export interface ServedNode {
  /** Takes the proposals of a custom state machine in place of the node. */
  readonly coordinator?: Pick<ServedNode["node"], "propose"> | undefined;
  readonly node: NodeApi<KvResult | SessionNotice>;
  readonly kv: KvMachine;
  /** The state machine, with the index of the last command that it applied. */
  readonly machine: StateMachine<KvResult | SessionNotice> & { readonly appliedIndex: number };
}
