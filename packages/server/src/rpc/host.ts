/** The interfaces through which the client-facing services access their node. */
import type {
  NodeApi,
  NodeId,
  Replica,
  RequestHost,
  SessionNotice,
  StateMachine,
} from "@raftarium/node";
import type { ConnectionTimeouts, PeerTransport } from "@raftarium/transport";
import type { KvLimits, KvMachine, KvResult } from "@raftarium/kv";
import type { CallWithCredentials } from "../auth/principals.ts";
import type { JwtProvider } from "../auth/jwt.ts";
import type { Log } from "../base/logger.ts";
import type { ConnectionGate } from "./gate-hooks.ts";
import type { BackpressureLimits } from "./backpressure.ts";
import type { WatchMemoryLimits } from "./watch-memory.ts";

/** The key-value store, and the node that replicates it with session deduplication. */
export interface HostedKv {
  readonly kind: "kv";
  readonly machine: KvMachine;
  readonly node: NodeApi<KvResult | SessionNotice>;
  readonly limits: KvLimits;
}

/** A custom state machine, and the node that replicates it with session deduplication. */
export interface HostedCustom {
  readonly kind: "custom";
  /** The module's `stateMachineName` export, if it has one. */
  readonly name?: string | undefined;
  readonly machine: StateMachine;
  /** True if `defineStateMachine` made it, so that its bytes are encoded values. */
  readonly isDefined: boolean;
  readonly replica: Replica;
  readonly node: NodeApi<Uint8Array | SessionNotice>;
  readonly commandBytesMax: number;
  readonly dataDir: string;
}

export type HostedStateMachine = HostedKv | HostedCustom;

export interface ServiceHost extends RequestHost {
  readonly clusterName: string;
  readonly log?: Pick<Log, "warn" | "error">;
  /** Wraps a task that runs the state machine, so that an error stops an embedded node. */
  readonly guard?: (task: () => void) => () => void;
  readonly backpressureLimits: BackpressureLimits & {
    /** The budget for the bodies of the requests in progress. Defaults to no limit. */
    readonly inflightRequestBytesMax?: number;
  };
  readonly watchSettings: WatchMemoryLimits & { readonly progressIntervalMs: number };
  /** Returns the size of the WAL and the snapshots. */
  readonly diskBytes: () => number;
  /** Returns the free disk space as last measured. */
  readonly diskFreeBytes: () => number;
  readonly diskFull: () => boolean;
  /**
   * The minimum age, in cluster time, that MVCC history must reach before auto-compaction drops it,
   * unless memory runs short.
   */
  readonly historyMsMin: number;
  /** Returns the cluster time since this node started, in milliseconds. */
  readonly clusterMs: () => number;
  /**
   * Calls `listener` periodically while cluster time advances. Returns a function that
   * unsubscribes.
   */
  readonly onTimeAdvance: (listener: () => void) => () => void;
  /**
   * The secret of the playground that started this node, if any. A call that presents it has full
   * access.
   */
  readonly operatorKey?: string | undefined;
  /** Only a playground's nodes have a client gate. */
  readonly clientGate?: ConnectionGate | undefined;
  /** Issues and verifies JWTs. Defaults to the cluster's built-in tokens. */
  readonly jwt?: JwtProvider | undefined;
  /**
   * Returns the user name in a client's certificate. If omitted, certificates do not authenticate
   * users.
   */
  readonly certifiedName?: ((call: CallWithCredentials) => string | undefined) | undefined;
  /** Returns the members that are not known to support leases and users. */
  readonly membersWithoutLeases: () => readonly NodeId[];
  /** Returns the members that are not known to support negative lease ids. */
  readonly membersWithoutNegativeLeaseIds: () => readonly NodeId[];
  /** Returns the members that are not known to support alarms. Defaults to none. */
  readonly membersWithoutAlarms?: () => readonly NodeId[];
  /** Returns how many times the node's full state was sent to observers. Defaults to 0. */
  readonly viewsSent?: () => number;
  /** The observation hub's polling methods. They are omitted if the node cannot be observed. */
  readonly pollWhileObserved?: (poll: () => boolean) => void;
  readonly schedulePoll?: () => void;
  /**
   * Returns true if an injected fault has cut the link from a peer, which also drops its forwarded
   * requests.
   */
  readonly isCut?: (source: NodeId) => boolean;
  /** Sends a request to another node on the peer stream. Returns false if it could not be sent. */
  readonly sendToPeer?: PeerTransport["forward"];
  /**
   * The connect and silence timeouts of forwarding connections. They are omitted under a
   * playground, which pauses nodes and slows their time. A connection may then stay silent until
   * the request times out.
   */
  readonly timeouts?: ConnectionTimeouts;
  /**
   * Returns the TLS setup for a gRPC connection to a peer. If omitted, connections are plaintext.
   */
  readonly secureFor?: PeerTransport["secureFor"];
  /**
   * Returns the client URLs that a member advertises. An empty list means its peer address, and
   * null means that the member has not connected yet.
   */
  readonly clientUrlsOf?: (nodeId: NodeId) => readonly string[] | null;
  /** True if clients must use TLS, in which case member URLs have the scheme `https`. */
  readonly isSecure?: boolean;
  /**
   * Records a finished request for metrics. `code` is the name of the gRPC status, such as
   * `UNAVAILABLE`.
   */
  readonly requestEnded?: (
    method: string,
    code: string,
    seconds: number,
    request: { readonly isWrite: boolean; readonly forwardedBy: NodeId | null },
  ) => void;
}
