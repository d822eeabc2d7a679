/**
 * A client for the source or target cluster of an import. It uses only etcd's API, so either one
 * may be etcd.
 */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { RaftClient } from "@raftarium/client";
import { KV, Lease, type RangeResponse } from "@raftarium/protocol/etcd";
import type { RequestOpSchema } from "@raftarium/protocol/etcd";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { retryImportRequest } from "./retry.ts";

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

export interface RangePage {
  readonly kvs: readonly KeyValue[];
  /** The key at which the next page starts, or null if this is the last page. */
  readonly next: Uint8Array | null;
}

export class RemoteStore {
  readonly name: string;
  readonly client: RaftClient;
  /** True once the import may have changed a key or a lease in this cluster. */
  wasWritten = false;
  readonly #log: (text: string) => void;
  readonly #waitMsMax: number | null;
  /**
   * The index of the cluster endpoint that receives lease renewals. It is incremented when a
   * renewal fails, so that the next attempt goes to the next endpoint.
   */
  #endpointIndex = 0;

  /** @param waitMsMax how long to retry a request, or null to retry it indefinitely. */
  constructor(
    name: string,
    client: RaftClient,
    log: (text: string) => void,
    waitMsMax: number | null = null,
  ) {
    this.name = name;
    this.client = client;
    this.#log = log;
    this.#waitMsMax = waitMsMax;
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
   * Applies the operations in one transaction. They must be idempotent, because the request is
   * retried.
   */
  async write(success: readonly TxnOperation[]): Promise<void> {
    this.wasWritten = true;
    const txn = { success: [...success] };
    await this.#retryImportRequest(() => this.client.call(KV.method.txn, txn, "repeatable"));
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
    try {
      const stream = this.client.streams(this.#endpointIndex);
      const responses = await stream(leaseKeepAlive, signal, async function* () {
        for (const ID of ids) yield { ID };
      });
      for await (const { ID, TTL } of responses) renewed.set(ID, TTL);
    } catch {
      this.#endpointIndex += 1;
    }
    return renewed;
  }

  #range(request: MessageInitShape<typeof KV.method.range.input>): Promise<RangeResponse> {
    return this.#retryImportRequest(() => this.client.range(request));
  }

  #retryImportRequest<Value>(
    send: Parameters<typeof retryImportRequest<Value>>[1],
  ): Promise<Value> {
    return retryImportRequest(this.name, send, this.#log, this.#waitMsMax);
  }
}

/** Returns the smallest key that is greater than `key`. */
export function nextKey(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
