/** What the client-facing services need of the node they stand in. */
import type { NodeApi, NodeId, RequestHost, SessionNotice, StateMachine } from "@raftarium/node";
import type { ConnectionTimeouts, PeerTransport } from "@raftarium/transport";
import type { KvLimits, KvMachine, KvResult } from "@raftarium/kv";
import type { AskingCall } from "../auth/principals.ts";
import type { JsonTokens } from "../auth/jwt.ts";
import type { UnsentLimits } from "./backpressure.ts";

/** The key-value machine, and the node that runs it with sessions around it. */
export interface HostedKv {
  readonly kind: "kv";
  readonly machine: KvMachine;
  readonly node: NodeApi<KvResult | SessionNotice>;
  readonly limits: KvLimits;
}

/** The same with a user's own state machine. */
export interface HostedCustom {
  readonly kind: "custom";
  /** The module's `stateMachineName` export, if it has one. */
  readonly name?: string | undefined;
  readonly machine: StateMachine;
  readonly node: NodeApi<Uint8Array | SessionNotice>;
  readonly commandBytesMax: number;
}

export type Hosted = HostedKv | HostedCustom;

export interface ServiceHost extends RequestHost {
  readonly clusterName: string;
  readonly unsentLimits: UnsentLimits;
  /** Bytes of log and snapshots. */
  readonly diskBytes: () => number;
  /** Free on the disk, as last seen. */
  readonly diskFreeBytes: () => number;
  readonly diskFull: () => boolean;
  /** So much of the history is kept, milliseconds of cluster time, while there is room. */
  readonly historyMsMin: number;
  /** Cluster time that has passed since this node was started, milliseconds. */
  readonly clusterMs: () => number;
  /** Calls `listener` now and then while that time passes. Returns what ends that. */
  readonly whileTimePasses: (listener: () => void) => () => void;
  /** What the playground that started this node shows: it may do everything. Left out: there is none. */
  readonly operatorKey?: string | undefined;
  /** Tokens that others can check. Left out: the nodes' own. */
  readonly jwt?: JsonTokens | undefined;
  /** The user that a client's certificate names. Left out: none does. */
  readonly certifiedName?: ((call: AskingCall) => string | undefined) | undefined;
  /** Members that are not known to understand leases and users. */
  readonly withoutLeases: () => readonly NodeId[];
  /** Returns the members that are not known to support negative lease ids. */
  readonly withoutNegativeLeaseIds: () => readonly NodeId[];
  /** How often viewers were sent a full view. Left out: nobody ever is. */
  readonly viewsSent?: () => number;
  /** As ObservationHub has them. Left out: nobody observes. */
  readonly whileObserved?: (look: () => boolean) => void;
  readonly lookSoon?: () => void;
  /** The link from a peer to this node is cut by a fault: what it forwards does not arrive. */
  readonly isCut?: (source: NodeId) => boolean;
  /** Passes a client's request on to another node. False: it was not sent. */
  readonly ask?: PeerTransport["ask"];
  /**
   * How long a connection to the leader may be silent while a forwarded request is on it. Left out:
   * as long as the request may take, because a playground pauses nodes and slows their time.
   */
  readonly timeouts?: ConnectionTimeouts;
  /** How to connect to another node by gRPC. Left out: without TLS. */
  readonly secureFor?: PeerTransport["secureFor"];
  /** Where clients reach a member, as it says; empty: where its peers do. null: it was not heard yet. */
  readonly clientUrlsOf?: (nodeId: NodeId) => readonly string[] | null;
  /** Clients find the members by TLS. */
  readonly isSecure?: boolean;
  /** For metrics. `code` as gRPC names it: OK, UNAVAILABLE… */
  readonly requestEnded?: (
    method: string,
    code: string,
    seconds: number,
    request: { readonly isWrite: boolean; readonly forwardedBy: NodeId | null },
  ) => void;
}
