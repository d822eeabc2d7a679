/**
 * A client for the source or target cluster of an import. It uses only etcd's API, so either one
 * may be etcd.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  createRetryReporter,
  type CallOptions,
  type Outcome,
  type RaftClient,
  type WatchRetry,
} from "@raftarium/client";
import { Auth, KV, Lease, type RangeResponse } from "@raftarium/protocol/etcd";
import type { RequestOpSchema } from "@raftarium/protocol/etcd";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { formatBytes } from "../text.ts";
import { ImportError, isRetryable, retryImportRequest } from "./retry.ts";
import type { Adviser } from "./tls-advice.ts";

export type TxnOperation = MessageInitShape<typeof RequestOpSchema>;

/** A zero byte as both the key and the range end selects all keys. */
const ZERO: Uint8Array = new Uint8Array(1);
export const ALL_KEYS = { key: ZERO, rangeEnd: ZERO };
/**
 * The target size of a page. The key limit of each request adapts to the size of the previous page.
 */
const PAGE_BYTES = 1024 * 1024;
const PAGE_KEYS_MAX = 5000;
const RENEW_TIMEOUT_MS = 5000;
/** How long a lookup waits for the other endpoints once one endpoint has responded. */
const LOOKUP_GRACE_MS = 3000;
/** The errors of the store and of gRPC for a request above the size limit. */
const TOO_LARGE = /request is too large|message larger than max/;

export interface LeaseLookup {
  readonly endpoint: string;
  readonly clusterId: bigint;
  readonly hasLease: boolean;
}

export interface RangePage {
  readonly kvs: readonly KeyValue[];
  /** The key at which the next page starts, or null if this is the last page. */
  readonly next: Uint8Array | null;
}

export class RemoteStore {
  readonly name: string;
  readonly endpoints: readonly string[];
  client: RaftClient;
  /** Called after a retryable failure. Resolves to true if it gave `client` more endpoints. */
  addEndpoints: (() => Promise<boolean>) | null = null;
  /** True once the import may have changed a key or a lease in this cluster. */
  wasWritten = false;
  readonly onWatchRetry: (retry: WatchRetry) => void;
  readonly #log: (text: string) => void;
  readonly #waitMsMax: number | null;
  /** Null once a request has succeeded, which shows that the connection's options are right. */
  #advise: Adviser | null;
  /**
   * The index of the cluster endpoint that receives lease renewals. It is incremented when a
   * renewal fails, so that the next attempt goes to the next endpoint.
   */
  #endpointIndex = 0;

  /** @param waitMsMax how long to retry a request, or null to retry it indefinitely. */
  constructor(
    endpoints: readonly string[],
    client: RaftClient,
    log: (text: string) => void,
    waitMsMax: number | null = null,
    advise: Adviser | null = null,
  ) {
    this.name = endpoints.join(",");
    this.endpoints = [...new Set(endpoints)];
    this.client = client;
    // Concurrent requests each report the same outage, and its end.
    let lastText = "";
    this.#log = (text) => {
      if (text !== lastText) log(text);
      lastText = text;
    };
    this.onWatchRetry = createRetryReporter(log);
    this.#waitMsMax = waitMsMax;
    this.#advise = advise;
  }

  /** Returns a store for the same cluster that uses another client, and has written nothing. */
  withClient(client: RaftClient): RemoteStore {
    return new RemoteStore(this.endpoints, client, this.#log, this.#waitMsMax);
  }

  /** Returns the number of keys and the current revision. */
  async size(): Promise<{ readonly count: number; readonly revision: bigint }> {
    const { count, header } = await this.#range({ ...ALL_KEYS, countOnly: true });
    return { count: Number(count), revision: header?.revision ?? 0n };
  }

  /** Yields the keys of a range at `revision`, in sorted pages. */
  async *pages(revision: bigint, rangeEnd = ZERO, from = ZERO): AsyncGenerator<RangePage> {
    let limit = 100;
    for (let key: Uint8Array | null = from; key !== null;) {
      const { kvs, more }: RangeResponse = await this.#range({
        key,
        rangeEnd,
        revision,
        limit: BigInt(limit),
      });
      const last = kvs.at(-1)?.key;
      key = more && last !== undefined ? nextKey(last) : null;
      yield { kvs, next: key };
      const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 1);
      const fitting = Math.floor((PAGE_BYTES * kvs.length) / bytes);
      limit = Math.max(1, Math.min(PAGE_KEYS_MAX, fitting, 2 * limit));
    }
  }

  /**
   * Applies the operations in one transaction, or in several if the cluster's size limit requires
   * that. They must be idempotent, because the request is retried.
   */
  async write(success: readonly TxnOperation[]): Promise<void> {
    this.wasWritten = true;
    const txn = { success: [...success] };
    try {
      await this.#retryImportRequest(() => this.client.call(KV.method.txn, txn, "repeatable"));
    } catch (error) {
      if (!(error instanceof ImportError) || !TOO_LARGE.test(error.message)) throw error;
      if (success.length === 1) throw explainTooLarge(error, success[0]!);
      const half = Math.ceil(success.length / 2);
      await this.write(success.slice(0, half));
      await this.write(success.slice(half));
    }
  }

  /** Returns whether authentication is enabled, or null if the cluster does not reveal that. */
  hasAuthentication(): Promise<boolean | null> {
    return this.#retryImportRequest<boolean | null>(async () => {
      const status = await this.client.call(Auth.method.authStatus, {}, "read");
      if (status.outcome === "ok") return { ...status, value: status.value.enabled };
      // Some versions of etcd tell only root, and that rule applies only with authentication.
      if (status.code === "permission denied") return { ...status, outcome: "ok", value: true };
      if (isRetryable(status)) return status;
      // etcd 3.4 lacks AuthStatus, but the error of a login without a name has the answer.
      const login = await this.client.call(Auth.method.authenticate, {}, "read");
      const code = login.outcome === "ok" ? null : login.code;
      const isKnown = code === "invalid argument" || code === "failed precondition";
      return { ...login, outcome: "ok", value: isKnown ? code === "invalid argument" : null };
    });
  }

  /** Asks every endpoint for a lease. Returns the responses, of which there is at least one. */
  async lookUpLease(ID: bigint): Promise<LeaseLookup[]> {
    // The lookups share one login, which would fail them all at a member without a leader. This
    // read logs in with failover.
    await this.#range({ key: ZERO, countOnly: true });
    return this.#retryImportRequest(async () => {
      const late = new AbortController();
      let timer: NodeJS.Timeout | undefined;
      const results = await Promise.all(
        this.endpoints.map(async (endpoint) => {
          const result = await this.lookUpLeaseAt(endpoint, ID, { signal: late.signal });
          if (result.outcome === "ok") timer ??= setTimeout(() => late.abort(), LOOKUP_GRACE_MS);
          return result;
        }),
      );
      clearTimeout(timer);
      const responses = results.filter((result) => result.outcome === "ok");
      const failures = results.filter((result) => result.outcome !== "ok");
      if (responses[0] === undefined)
        return failures.find((each) => !isRetryable(each)) ?? failures[0]!;
      return { ...responses[0], value: responses.map(({ value }) => value) };
    });
  }

  /** Asks one endpoint for a lease, without retries. */
  async lookUpLeaseAt(
    endpoint: string,
    ID: bigint,
    options: CallOptions,
  ): Promise<Outcome<LeaseLookup>> {
    const settings = { ...options, endpoint: endpoint.replace(/^http:\/\//, ""), attemptsMax: 1 };
    // etcd looks up a lease without a quorum, so a deposed leader would miss a new lease. A
    // linearizable read first proves that the member is up to date.
    const read = await this.client.range({ key: ZERO, countOnly: true }, settings);
    if (read.outcome !== "ok") return read;
    const lease = await this.client.call(Lease.method.leaseTimeToLive, { ID }, "read", settings);
    if (lease.outcome !== "ok") return lease;
    const clusterId = read.value.header?.clusterId ?? 0n;
    return { ...lease, value: { endpoint, clusterId, hasLease: lease.value.grantedTTL > 0n } };
  }

  /** Returns the granted TTL of a lease in seconds, or null if the lease has expired. */
  async ttlOf(ID: bigint): Promise<bigint | null> {
    const { leaseTimeToLive } = Lease.method;
    const { TTL, grantedTTL } = await this.#retryImportRequest(() =>
      this.client.call(leaseTimeToLive, { ID }, "read"),
    );
    return TTL < 0n ? null : grantedTTL;
  }

  async leases(): Promise<bigint[]> {
    const { leases } = await this.#retryImportRequest(() =>
      this.client.call(Lease.method.leaseLeases, {}, "read"),
    );
    return leases.map(({ ID }) => ID);
  }

  /**
   * Grants a lease. Also succeeds if an earlier attempt or an earlier import has already granted
   * it.
   */
  async grant(ID: bigint, TTL: bigint): Promise<void> {
    this.wasWritten = true;
    const { leaseGrant } = Lease.method;
    await this.#retryImportRequest<unknown>(async () => {
      const granted = await this.client.call(leaseGrant, { ID, TTL }, "repeatable");
      const alreadyExists = granted.outcome !== "ok" && granted.code === "failed precondition";
      return alreadyExists ? { ...granted, outcome: "ok", value: null } : granted;
    });
  }

  async revoke(ID: bigint): Promise<void> {
    await this.client.call(Lease.method.leaseRevoke, { ID }, "repeatable");
  }

  /**
   * Renews leases and returns the new TTL of each in seconds, which is 0 if it has expired. Leases
   * without a response are omitted, and the caller retries them.
   */
  async renew(ids: readonly bigint[]): Promise<ReadonlyMap<bigint, bigint>> {
    const renewed = new Map<bigint, bigint>();
    if (ids.length === 0) return renewed;
    const { leaseKeepAlive } = Lease.method;
    const signal = AbortSignal.timeout(RENEW_TIMEOUT_MS);
    let replaceConnection: (() => void) | undefined;
    async function* requests() {
      for (const ID of ids) yield { ID };
    }
    try {
      const stream = this.client.streams(this.#endpointIndex);
      const responses = await stream(leaseKeepAlive, signal, requests, {}, (channel) => {
        replaceConnection = () => channel.replace(true);
      });
      for await (const { ID, TTL } of responses) renewed.set(ID, TTL);
    } catch {
      this.#endpointIndex += 1;
      replaceConnection?.();
    }
    return renewed;
  }

  #range(request: MessageInitShape<typeof KV.method.range.input>): Promise<RangeResponse> {
    return this.#retryImportRequest(() => this.client.range(request));
  }

  #retryImportRequest<Value>(
    send: Parameters<typeof retryImportRequest<Value>>[1],
  ): Promise<Value> {
    const attempt = async (): Promise<Outcome<Value>> => {
      const result = await send();
      if (result.outcome === "ok") this.#advise = null;
      else if (result.advice === undefined) {
        const advice = this.#advise?.(result.message);
        if (advice !== undefined) return { ...result, advice };
      }
      return isRetryable(result) && (await this.addEndpoints?.()) === true ? send() : result;
    };
    return retryImportRequest(this.name, attempt, this.#log, this.#waitMsMax);
  }
}

function explainTooLarge(error: ImportError, { request }: TxnOperation): ImportError {
  if (request?.case !== "requestPut") return error;
  const { key = ZERO, value } = request.value;
  return new ImportError(
    `${error.message}\nThe key ${formatBytes(key)} and its value have ` +
      `${key.length + (value?.length ?? 0)} bytes, which exceeds the target's limit. First raise ` +
      "limits.requestBytesMax on the target's nodes (--max-request-bytes on etcd), or shorten the value.",
    error.code,
  );
}

/** Returns the smallest key that is greater than `key`. */
export function nextKey(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
