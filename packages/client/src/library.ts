/** The functions of `raftarium/client`, narrowed to their public types. */
import type { Transport } from "@connectrpc/connect";
import { bytesOf as encodeText } from "@raftarium/bytes";
import type { TlsFiles } from "@raftarium/grpc/tls";
import type {
  Connection,
  HeldLease,
  HeldLock,
  LeaseOptions,
  LockOptions,
  RaftClient,
  WriteSession,
  CallOptions,
} from "./api.ts";
import * as clients from "./client.ts";
import * as connections from "./connect.ts";
import * as leases from "./lease.ts";
import type { Outcome } from "./outcome.ts";
import { InvalidRequestError, type BytesLike } from "./requests.ts";
import * as sessions from "./session.ts";
import * as timeouts from "./timeout.ts";
import { watch as watchStreams, type Change, type WatchOptions } from "./watch.ts";

export type {
  CallOptions,
  Compare,
  Connection,
  HeldLease,
  HeldLock,
  LeaseOptions,
  LockOptions,
  RaftClient,
  RequestOp,
  StatusOfEndpoint,
  WriteSession,
} from "./api.ts";

export interface ConnectOptions {
  /** The timeout for a call, including all retries. Defaults to 10 seconds. */
  readonly timeoutMs?: number;
  /**
   * The time for which a node may be silent during a read or a session's write, before the next
   * endpoint is tried. Defaults to 2 seconds, and grows each time all endpoints have been tried.
   */
  readonly readAttemptMs?: number;
  /** Aborts every call that does not have its own signal. */
  readonly signal?: AbortSignal;
  /** The credentials with which the client logs in when auth is enabled. */
  readonly user?:
    | {
        readonly name: string;
        /** The password, or a function that is called when it is first needed. Timeouts pause meanwhile. */
        readonly password: string | (() => Promise<string>);
      }
    | undefined;
  /** An auth token that was issued elsewhere, such as a JSON Web Token. If set, `user` is ignored. */
  readonly token?: string | undefined;
  /**
   * The PEM files for TLS: the CA that signed the nodes' certificates and, optionally, a client
   * certificate. The files are reloaded when they change. If this option is set, `host:port` means
   * `https://host:port`.
   */
  readonly tls?: TlsFiles | undefined;
}

/**
 * Connects to a cluster.
 *
 * @param addresses node addresses as `host:port`, `http://host:port` or `https://host:port`. Any
 *   node accepts any request. A single address may be a load balancer.
 * @throws TlsFileError if a file in `tls` cannot be used.
 * @throws TypeError if an option is unknown or malformed.
 * @throws Error if `user` or `token` is given without `tls`, and an address that is not on loopback
 *   has neither `http://` nor `https://`.
 */
export const connectNodes: (addresses: readonly string[], options?: ConnectOptions) => Connection =
  connections.connectNodes;

/**
 * Connects to a playground. Each call uses a new connection.
 *
 * @param url the URL that the playground printed, including its token if it has one.
 */
export const connectPlayground: (url: string, options?: ConnectOptions) => Connection =
  connections.connectPlayground;

/**
 * Creates a client with one Connect transport for each node.
 *
 * @throws TypeError if an option is unknown or malformed.
 */
export const createRaftClient: (
  options: Omit<ConnectOptions, "tls"> & {
    readonly endpoints: readonly { readonly name: string; readonly transport: Transport }[];
  },
) => RaftClient = clients.createRaftClient;

/**
 * Starts a timeout, which aborts `signal` unless `end` was called. Time does not count while
 * `isFrozen` returns true.
 *
 * @param speed returns the current cluster seconds per wall-clock second.
 */
export const createClusterTimeout: (
  timeoutMs: number,
  isFrozen: () => boolean,
  speed?: () => number,
) => { readonly signal: AbortSignal; end(): void } = timeouts.createClusterTimeout;

/** Opens a session. This commits one log entry. */
export const openSession: (
  client: RaftClient,
  options?: CallOptions,
) => Promise<Outcome<WriteSession>> = sessions.openSession;

/** Grants a lease and renews it every third of its TTL, until it is revoked or lost. */
export const holdLease: (
  client: RaftClient,
  options?: LeaseOptions,
) => Promise<Outcome<HeldLease>> = leases.holdLease;

/**
 * Acquires a lock, waiting for up to `timeoutMs` (10 seconds by default). If its lease ends
 * meanwhile, the waiter joins the end of the queue with a new one.
 *
 *     const locked = await lock(client, "nightly-job", { timeoutMs: 60_000 });
 *     if (locked.outcome === "ok") { …; await locked.value.release(); }
 */
export const lock: (
  client: RaftClient,
  name: BytesLike,
  options?: LockOptions,
) => Promise<Outcome<HeldLock>> = leases.lock;

/**
 * Campaigns in an election, which works like `lock`. The holder is the leader, and `value`
 * identifies it to observers.
 */
export const campaign: (
  client: RaftClient,
  name: BytesLike,
  value: BytesLike,
  options?: LockOptions,
) => Promise<Outcome<HeldLock>> = leases.campaign;

/**
 * Yields each change exactly once and in order, across node restarts. Leaves a node that has lost
 * its leader, and keeps retrying while no node is available. Returns when the client is closed.
 *
 *     for await (const { key, kv } of watch(client, { key: "config/", rangeEnd })) …
 *
 * @throws CompactedError if changes were compacted before they could be delivered
 * @throws Error if a node rejects the client's credentials or denies the permission
 * @throws TypeError if an option is unknown or malformed
 */
export const watch: (
  client: RaftClient,
  options: WatchOptions,
) => AsyncGenerator<Change, void, undefined> = (client, ...rest) => {
  // A watch would retry the resulting error forever.
  if (!("streams" in client))
    throw new InvalidRequestError("watch", "the field client of a connection", client);
  return watchStreams(client as clients.RaftClient, ...rest);
};

/**
 * Encodes text as UTF-8. A lone surrogate becomes U+FFFD.
 *
 * @throws TypeError if `text` is not a string.
 */
export function bytesOf(text: string): Uint8Array {
  if (typeof text !== "string") throw new InvalidRequestError("bytesOf", "a string", text);
  return encodeText(text);
}
