/** What clients and other nodes ask of a virtual node, and what they hear. */
import type { KvMachine, KvResponse, KvResult, RangeRequest } from "@raftarium/kv";
import type { NodeApi, SessionNotice, StateMachine } from "@raftarium/node";
import type { ClientView } from "@raftarium/observer";

/** Who asks, for people. */
export function clientOf(name: string | undefined): ClientView {
  return { address: name ?? "", agent: name ?? "" };
}

/** What a client asks one node. */
export interface Asked {
  /** null: a read. */
  readonly command: Uint8Array | null;
  /** Of a read. */
  readonly range: RangeRequest | null;
  /** In place of both: a lease that is to live for its whole time again. */
  readonly renews?: bigint;
  /** Who asks, if they have a name. */
  readonly client?: string | undefined;
  /** The node answers a read from what it has, however old. */
  readonly serializable: boolean;
  /** The client's name for it; null: it has none. */
  readonly requestId: string | null;
  /** How long the client waits. */
  readonly patienceMs: number;
}

/** A lease lives for so many seconds from now; 0: it is gone. */
export interface Renewed {
  readonly kind: "renewed";
  readonly revision: number;
  readonly ttl: number;
}

export type Answer = KvResponse | Renewed;

/** `response` null: the sessions' answer; `index` is the session that was opened. */
export type Reply =
  | { readonly outcome: "ok"; readonly index: number; readonly response: Answer | null }
  | Refusal;

export interface Refusal {
  readonly outcome: "failed" | "unknown";
  readonly message: string;
  /** The node that passed it on may look for another leader. */
  readonly isPassing: boolean;
  /** The store or the sessions said so: to ask again is of no use. */
  readonly isFinal?: boolean;
  /** The node is no member any more. */
  readonly isRemoved?: boolean;
  /** Why the sessions refused it, and where in the log. Left out: they did not. */
  readonly notice?: { readonly index: number; readonly session: SessionNotice["session"] };
}

export interface ServedNode {
  readonly node: NodeApi<KvResult | SessionNotice>;
  readonly kv: KvMachine;
  /** Where its state stands. */
  readonly machine: StateMachine<KvResult | SessionNotice> & { readonly appliedIndex: number };
}
