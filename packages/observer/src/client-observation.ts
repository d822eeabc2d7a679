/**
 * Defines the observations about client programs: what a playground's nodes see each client do, the
 * faults that are injected into its connections, and the findings about its behavior.
 */
import type { NodeId } from "@raftarium/raft";

/** A client program. Its id is the same on every node and after every reconnection. */
export interface ClientIdentity {
  /** `processClientId(pid)` if the process is known, and `agentClientId(host, agent)` otherwise. */
  readonly id: string;
  readonly host: string;
  /** The user agent of the client's first request. May be empty. */
  readonly agent: string;
  /** The process id, or 0 if it is unknown. */
  readonly pid: number;
  /** The name of the process's executable, or empty if it is unknown. */
  readonly command: string;
  /**
   * The pid of the client's ancestor that the playground started directly, such as a shell script.
   * A fault injected for that ancestor also applies to the client.
   */
  readonly programPid?: number;
}

/** Returns the ids whose faults apply to a client, in the order of their precedence. */
export function faultTargetIdsOf({
  id,
  programPid,
}: Pick<ClientIdentity, "id" | "programPid">): string[] {
  return programPid === undefined ? [id] : [id, processClientId(programPid)];
}

export function processClientId(pid: number): string {
  return `pid-${pid}`;
}

export function agentClientId(host: string, agent: string): string {
  return agent === "" ? host : `${host} ${agent}`;
}

/** A lasting fault of a client's connections. A client has at most one at a time. */
export type ClientFault =
  /** No bytes pass in either direction, on old or new connections, until the fault ends. */
  | "cut"
  /** Open connections are reset, and so is every new one. */
  | "refuse"
  /** Requests are served, but no bytes reach the client until the fault ends. */
  | "hold-responses"
  /** Requests that create a watch wait until the fault ends. Other calls are served. */
  | "hold-watches"
  /** The next write that changes a key commits, and its connection is reset. The fault then ends. */
  | "lose-response"
  /** Like `lose-response`, but only for a transaction. */
  | "lose-txn-response";

/** The name and the fault that the user gave a client. */
export interface ClientSettings {
  readonly clientId: string;
  /** Empty if the client has no name. */
  readonly name: string;
  readonly fault?: ClientFault;
}

/**
 * A key or a range of keys, as in etcd's API. Both strings have one character per byte (`nameOf`),
 * so they compare like the keys. `rangeEnd` is empty for one key, and "\0" for an unbounded range.
 * Reading a recording replaces control characters, so the keys from one are only fit for display.
 */
export interface KeySpan {
  readonly key: string;
  readonly rangeEnd: string;
}

/** Identifies a watch within one incarnation of a node. */
export interface WatchRef {
  readonly streamId: number;
  /** The watch's id within its stream, in decimal. */
  readonly watchId: string;
}

/** A put or a delete that a write performed. */
export interface KeyChange extends KeySpan {
  readonly deletes: boolean;
  /** The hexadecimal id of the lease that a put attached, or empty if there is none. */
  readonly leaseId: string;
  /** A digest of a put's value, or empty for a delete. */
  readonly valueDigest: string;
}

/** The placeholder method name of a request that HTTP/2 rejected before its headers were read. */
export const MALFORMED_CALL = "HTTP/2";

/** The number of calls of one method that failed with one status. */
export interface RejectedCalls {
  /** The method, such as "Put" or "Watch", or `MALFORMED_CALL`. */
  readonly method: string;
  /** The name of the gRPC status, such as "UNAVAILABLE". A watch may also be "COMPACTED" or "REFUSED". */
  readonly code: string;
  readonly count: number;
}

/**
 * Statistics of one request that a client sent again after each response, such as a read of one
 * key.
 */
export interface RepeatedCalls {
  readonly method: string;
  /** The status of the responses, as in `RejectedCalls`, or empty if they were successes. */
  readonly code: string;
  readonly count: number;
  /** The median time from a response to the next attempt at the same node. */
  readonly pauseUs: number;
  /** The total of the pauses that were long enough to be a backoff. */
  readonly idleUs: number;
}

/** The classes of events that have separate rate limits. */
export type ClientEventClass = "connection" | "watch" | "read" | "write" | "lease";

/**
 * Something that a node saw a client do. An event that describes a response is reported when the
 * response passes the client gate, and never if the gate discards it. Only `write` is always
 * reported at once.
 */
export type ClientEvent =
  /** A connection carried its first call. `address` is the client's end, as host:port. */
  | { readonly kind: "connected"; readonly address: string; readonly client: ClientIdentity }
  /** `byGate` is true if a fault reset the connection. A node that exits reports nothing. */
  | { readonly kind: "disconnected"; readonly address: string; readonly byGate: boolean }
  /** The `hold-watches` fault holds a request to create a watch. */
  | { readonly kind: "watch-held"; readonly range: KeySpan; readonly startRevision: number }
  | (WatchRef & {
      readonly kind: "watch-created";
      readonly range: KeySpan;
      /** The requested start revision. 0 means the revision after `headerRevision`. */
      readonly startRevision: number;
      readonly headerRevision: number;
      readonly noPut: boolean;
      readonly noDelete: boolean;
      /** True if the stream has the `hasleader` header. */
      readonly requireLeader: boolean;
    })
  /**
   * The watch has been sent all of its events up to `revision`, `eventCount` of them since the
   * previous such event. The count is 0 for a progress notification.
   */
  | (WatchRef & {
      readonly kind: "watch-sent";
      readonly revision: number;
      readonly eventCount: number;
    })
  | (WatchRef & {
      readonly kind: "watch-ended";
      /**
       * `client`: the client canceled the watch. `closed`: the stream closed, and `reason` is
       * "stream" if the client closed it, "connection" if it closed the whole connection, and
       * "reset" if a fault did. `server`: the node ended the watch or its stream, for `reason`.
       */
      readonly cause: "client" | "closed" | "compacted" | "server";
      /** The revision in a compaction response, and otherwise 0. */
      readonly compactRevision: number;
      readonly reason: string;
    })
  /** A successful range request, by itself or in a transaction. */
  | {
      readonly kind: "read";
      readonly range: KeySpan;
      /** The revision whose data was returned. */
      readonly revision: number;
      readonly serializable: boolean;
      /** True if the response lacks values or keys of the range, because of a limit or an option. */
      readonly partial: boolean;
      /** For a partial read, the part of the range whose keys it returned. Absent if there is none. */
      readonly returned?: KeySpan;
    }
  /** A put, a delete, or a transaction with a write in either branch, which was committed. */
  | {
      readonly kind: "write";
      readonly method: "put" | "delete" | "txn";
      /** The changes of the branch that ran. A delete that found no key is not listed. */
      readonly changes: readonly KeyChange[];
      readonly compared: readonly KeySpan[];
      /** False if a transaction's comparison failed. */
      readonly succeeded: boolean;
      /** A digest of the request, which is equal for equal requests. */
      readonly digest: string;
      /** The store's revision after the write. */
      readonly revision: number;
      /** `held`: the response waits at the gate, and is lost if the connection closes first. */
      readonly response: "sent" | "held" | "lost";
      /** True if the write belongs to a client session, so that a retry is not applied again. */
      readonly inSession: boolean;
    }
  /** Lease ids are hexadecimal, as in `LeaseView`. Expiry is reported by `leases-changed`. */
  | { readonly kind: "lease-granted"; readonly leaseId: string; readonly ttlSeconds: number }
  /** `ttlSeconds` is 0 if the client was told that the lease does not exist. */
  | { readonly kind: "lease-renewed"; readonly leaseId: string; readonly ttlSeconds: number }
  | { readonly kind: "lease-revoked"; readonly leaseId: string }
  /** The Lock or the Election service made the client the holder of `key`. */
  | { readonly kind: "lock-acquired"; readonly key: string; readonly leaseId: string }
  | { readonly kind: "lock-released"; readonly key: string }
  /**
   * Counts the calls that were answered in the last `durationUs`, about a second. Each request on a
   * stream counts as a call. The counts are exact at any rate.
   */
  | {
      readonly kind: "calls";
      readonly durationUs: number;
      readonly okCount: number;
      readonly rejected: readonly RejectedCalls[];
      /** The request that the client repeated most often, if it repeated one several times. */
      readonly repeated?: RepeatedCalls;
      /** The unary calls that arrived while the node was paused, and that the client still awaited. */
      readonly backlogCount?: number;
    }
  /**
   * Events of one class exceeded a rate limit and were not reported. The first omission is reported
   * at once, and later ones are counted and reported about once a second.
   */
  | { readonly kind: "omitted"; readonly eventClass: ClientEventClass; readonly count: number };

export type ClientEventOf<Kind extends ClientEvent["kind"]> = Extract<ClientEvent, { kind: Kind }>;

/** A defect, or a possible defect, in how a client handles a failure. */
export interface ClientFinding {
  /** The class of the defect, such as "registration-lost". */
  readonly kind: string;
  readonly severity: "failure" | "warning";
  readonly clientId: string;
  readonly summary: string;
  /** The observed facts that support the finding, as sentences. */
  readonly evidence: readonly string[];
  /** The time that the client was given to react. */
  readonly waitedUs: number;
  /** The usual fix, in the client's programming language if that is known. */
  readonly fix: string;
  /** The time at which the defect is visible. */
  readonly atUs: number;
}

/** A line that a program under test printed. */
export interface OutputLine {
  readonly clientId: string;
  readonly stream: "stdout" | "stderr";
  readonly text: string;
}

export interface ClientWatch extends WatchRef {
  readonly nodeId: NodeId;
  readonly range: KeySpan;
  readonly requireLeader: boolean;
  /** The revision up to which the watch has been sent its events. */
  readonly revision: number;
}

/** The state of a client, as folded from its events. All lists are bounded. */
export interface ClientState extends ClientIdentity {
  /** The name that the user gave the client, or empty. */
  readonly name: string;
  readonly fault?: ClientFault;
  /** The open connections that have carried a call. */
  readonly connections: readonly { readonly nodeId: NodeId; readonly address: string }[];
  readonly watches: readonly ClientWatch[];
  /** The leases that the client was granted or has renewed, until they end. */
  readonly leaseIds: readonly string[];
  readonly okCount: number;
  readonly rejected: readonly RejectedCalls[];
  readonly lastSeenUs: number;
}

export type ClientObservationBody =
  /** Reported only by the nodes of a playground. */
  | { readonly kind: "client-event"; readonly clientId: string; readonly event: ClientEvent }
  // Cluster-wide observations, which have nodeId 0.
  /** Lists every client that has a name or a fault. */
  | { readonly kind: "client-settings-changed"; readonly clients: readonly ClientSettings[] }
  | { readonly kind: "client-reset"; readonly clientId: string }
  /** The state of all clients, for a subscriber that joins late. */
  | { readonly kind: "clients-view"; readonly clients: readonly ClientState[] }
  | { readonly kind: "client-finding"; readonly finding: ClientFinding }
  | ({ readonly kind: "program-output" } & OutputLine);
