/** The public types of `raftarium/client`. This project's own programs use wider ones. */
import type { DescMessage, DescMethodUnary, MessageShape } from "@bufbuild/protobuf";
import type { CompareSchema, KV, Maintenance, RequestOpSchema } from "@raftarium/protocol/etcd";
import type { MembershipService, StateMachineService } from "@raftarium/protocol/machine";
import type { Outcome } from "./outcome.ts";
import type { RequestOf } from "./requests.ts";

export interface CallOptions {
  /** The timeout for the call, including its retries and its login. Defaults to the client's. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Request headers to send with each attempt. */
  readonly headers?: Readonly<Record<string, string>>;
}

export interface LeaseOptions extends CallOptions {
  /** The TTL of the lease: how long it survives without being renewed. Defaults to 10. */
  readonly ttlSeconds?: number;
}

export type LockOptions = LeaseOptions;

/** An item of a transaction's `compare` list. Its `targetUnion` is required, and implies `target`. */
export type Compare = RequestOf<typeof CompareSchema>;

/** An item of a transaction's `success` or `failure` list. */
export type RequestOp = RequestOf<typeof RequestOpSchema>;

export interface StatusOfEndpoint {
  readonly endpoint: string;
  readonly outcome: Outcome<MessageShape<typeof Maintenance.method.status.output>>;
}

export type Call<Method, Options> =
  Method extends DescMethodUnary<infer I, infer O>
    ? (request: RequestOf<I>, options?: Options) => Promise<Outcome<MessageShape<O>>>
    : never;

export type UnaryCall<Options> = <I extends DescMessage, O extends DescMessage>(
  method: DescMethodUnary<I, O>,
  request: RequestOf<I>,
  options?: Options,
) => Promise<Outcome<MessageShape<O>>>;

/** Each method retries only when that is safe, and returns a failure instead of throwing. */
export interface RaftClient<Options = CallOptions> {
  readonly range: Call<typeof KV.method.range, Options>;
  readonly put: Call<typeof KV.method.put, Options>;
  readonly deleteRange: Call<typeof KV.method.deleteRange, Options>;
  readonly txn: Call<typeof KV.method.txn, Options>;
  readonly compact: Call<typeof KV.method.compact, Options>;
  readonly setVoters: Call<typeof MembershipService.method.setVoters, Options>;
  /** A command that the state machine rejects is a failure with the code `rejected`. */
  readonly propose: Call<typeof StateMachineService.method.propose, Options>;
  readonly query: Call<typeof StateMachineService.method.query, Options>;
  /** Requests the status of all endpoints in parallel. */
  readonly status: (options?: Options) => Promise<readonly StatusOfEndpoint[]>;
  /** Calls any unary method of a node or a playground. An unknown method counts as a write. */
  readonly call: UnaryCall<Options>;
}

export interface Connection {
  readonly client: RaftClient;
  /**
   * Ends the client's watches, renewals and waits, and closes its connections, so that the program
   * can exit. Leases are not revoked: their `lost` signals are aborted, and they expire. A write that
   * started just before still gets one attempt. A later call connects again.
   */
  readonly close: () => void;
}

/**
 * The write methods of `RaftClient`, with exactly-once semantics. A write with an unknown outcome
 * is retried, at any node, until its outcome is known or it times out. Several writes may be in
 * flight at once.
 *
 * The cluster may evict a session that has been idle for long. A write then fails with the code
 * `failed precondition`, and its outcome is `unknown` if it had been sent before. Open a new
 * session in that case.
 */
export interface WriteSession extends Pick<
  RaftClient,
  "put" | "deleteRange" | "txn" | "compact" | "propose"
> {
  readonly id: bigint;
  /** Closes the session, so that the cluster can discard its cached responses. */
  close(options?: CallOptions): Promise<Outcome<void>>;
}

export interface HeldLease {
  /** The lease id. A key that is put with this id is deleted when the lease ends. */
  readonly id: bigint;
  /**
   * Aborted when the lease may have ended, because it was not renewed in time, it was revoked or
   * the client was closed. Stop any work that depends on the lease at that point.
   */
  readonly lost: AbortSignal;
  /** Revokes the lease immediately, which deletes its keys. */
  readonly revoke: (options?: CallOptions) => Promise<Outcome<void>>;
}

export interface HeldLock {
  /** The key that exists while the lock is held. Its create revision is `fence`. */
  readonly key: Uint8Array;
  /**
   * The fencing token, which increases with each holder. Pass it to the protected resource, which
   * should reject lower tokens: a paused holder may not know that it has lost the lock.
   */
  readonly fence: bigint;
  /** A comparison for a transaction's `compare` list, which holds only while the lock is held. */
  readonly fenceCompare: Compare;
  /** Aborted when the lock's lease may have ended, or at the first renewal after `key` was deleted. */
  readonly lost: AbortSignal;
  readonly release: (options?: CallOptions) => Promise<Outcome<void>>;
}
