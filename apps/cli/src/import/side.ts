/** One of the two stores, with what an import asks of it. Both speak etcd's API, and only that. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { RaftClient } from "@raftarium/client";
import { KV, Lease, type RangeResponse } from "@raftarium/protocol/etcd";
import type { RequestOpSchema } from "@raftarium/protocol/etcd";
import type { KeyValue } from "@raftarium/protocol/mvcc";
import { insist } from "./asking.ts";

export type Operation = MessageInitShape<typeof RequestOpSchema>;

/** All keys. */
const ZERO: Uint8Array = new Uint8Array(1);
export const ALL = { key: ZERO, rangeEnd: ZERO };
/** Values differ in size: pages are cut so that one has about so many bytes. */
const PAGE_BYTES = 1024 * 1024;
const PAGE_KEYS_MAX = 5000;
const RENEW_MS_MAX = 5000;

export interface Page {
  readonly kvs: readonly KeyValue[];
  /** The first key after this page; null: there are no more. */
  readonly next: Uint8Array | null;
}

export class Side {
  readonly name: string;
  readonly client: RaftClient;
  /** True once a key or a lease may have been changed here. */
  wasWritten = false;
  readonly #say: (text: string) => void;
  /** Which endpoint's turn it is to renew leases. */
  #turn = 0;

  constructor(name: string, client: RaftClient, say: (text: string) => void) {
    this.name = name;
    this.client = client;
    this.#say = say;
  }

  /** How many keys there are, and the newest revision. */
  async size(): Promise<{ readonly count: number; readonly revision: bigint }> {
    const { count, header } = await this.#range({ ...ALL, countOnly: true });
    return { count: Number(count), revision: header?.revision ?? 0n };
  }

  /** All keys of a range at a revision, in order. */
  async *pages(revision: bigint, rangeEnd = ZERO, from = ZERO): AsyncGenerator<Page> {
    let limit = 100;
    for (let key: Uint8Array | null = from; key !== null;) {
      const { kvs, more }: RangeResponse = await this.#range({
        key,
        rangeEnd,
        revision,
        limit: BigInt(limit),
      });
      const last = kvs.at(-1)?.key;
      key = more && last !== undefined ? after(last) : null;
      yield { kvs, next: key };
      const bytes = kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 1);
      const fitting = Math.floor((PAGE_BYTES * kvs.length) / bytes);
      limit = Math.max(1, Math.min(PAGE_KEYS_MAX, fitting, 2 * limit));
    }
  }

  /** At one revision. To be carried out twice must do no harm. */
  async write(success: readonly Operation[]): Promise<void> {
    this.wasWritten = true;
    const txn = { success: [...success] };
    await this.#insist(() => this.client.call(KV.method.txn, txn, "repeatable"));
  }

  /** Seconds that a lease lives without being renewed; null: it has ended. */
  async ttlOf(ID: bigint): Promise<bigint | null> {
    const { leaseTimeToLive } = Lease.method;
    const { TTL, grantedTTL } = await this.#insist(() =>
      this.client.call(leaseTimeToLive, { ID }, "read"),
    );
    return TTL < 0n ? null : grantedTTL;
  }

  async leases(): Promise<bigint[]> {
    const { leases } = await this.#insist(() =>
      this.client.call(Lease.method.leaseLeases, {}, "read"),
    );
    return leases.map(({ ID }) => ID);
  }

  /** One of an earlier attempt, or of an earlier import, is as good. */
  async grant(ID: bigint, TTL: bigint): Promise<void> {
    this.wasWritten = true;
    const { leaseGrant } = Lease.method;
    await this.#insist<unknown>(async () => {
      const granted = await this.client.call(leaseGrant, { ID, TTL }, "repeatable");
      const isThere = granted.outcome !== "ok" && granted.code === "failed precondition";
      return isThere ? { ...granted, outcome: "ok", value: null } : granted;
    });
  }

  async revoke(ID: bigint): Promise<void> {
    await this.client.call(Lease.method.leaseRevoke, { ID }, "repeatable");
  }

  /** How many seconds each lives from now on, 0: it has ended. Without an answer, it is asked again soon. */
  async renew(ids: readonly bigint[]): Promise<ReadonlyMap<bigint, bigint>> {
    const renewed = new Map<bigint, bigint>();
    if (ids.length === 0) return renewed;
    const { leaseKeepAlive } = Lease.method;
    const signal = AbortSignal.timeout(RENEW_MS_MAX);
    try {
      const stream = this.client.streams(this.#turn);
      const answers = await stream(leaseKeepAlive, signal, async function* () {
        for (const ID of ids) yield { ID };
      });
      for await (const { ID, TTL } of answers) renewed.set(ID, TTL);
    } catch {
      this.#turn += 1;
    }
    return renewed;
  }

  #range(request: MessageInitShape<typeof KV.method.range.input>): Promise<RangeResponse> {
    return this.#insist(() => this.client.range(request));
  }

  #insist<Value>(ask: Parameters<typeof insist<Value>>[1]): Promise<Value> {
    return insist(this.name, ask, this.#say);
  }
}

/** The first key after this one. */
export function after(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}
