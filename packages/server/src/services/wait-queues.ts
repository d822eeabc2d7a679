/**
 * Runs the wait queues behind locks and elections, by making KV calls and watches on behalf of
 * waiting clients.
 */
import { status as Status } from "@grpc/grpc-js";
import {
  giveUpPlace,
  leaveLine,
  lineOf,
  takePlace,
  waitForTurn,
  type KvResponse,
  type Line,
  type LineChange,
  type LineTxn,
  type LinePlace,
  type RangeRequest,
  type Watch,
  type Watches,
} from "@raftarium/kv";
import { KV, Lease } from "@raftarium/protocol/etcd";
import type { RangeResponse, ResponseHeader } from "@raftarium/protocol/etcd";
import type { ServiceHandlers, StatusError, Call } from "@raftarium/grpc";
import { failed, failureOf } from "../base/errors.ts";
import { askWithin, type OuterCall } from "../rpc/inner-call.ts";
import { rangeAnswer, rangeCall, txnAnswer, txnCall } from "./wait-queue-calls.ts";

/** The TTL in seconds of the lease that is granted for a request without one. */
const OWN_LEASE_TTL = 60n;
/** The delay before a read of the queue is retried. */
const AGAIN_MS = 100;

export interface AnsweredPlace extends LinePlace {
  readonly header: ResponseHeader | undefined;
}

interface Walked<Result> {
  readonly result: Result;
  /** The header of the last response. */
  readonly header: ResponseHeader | undefined;
}

export class Lines {
  readonly #kv: ServiceHandlers<typeof KV>;
  readonly #leases: ServiceHandlers<typeof Lease>;
  readonly #watches: Watches;
  /** The wake-up function of each waiting call. */
  readonly #waiting = new Set<() => void>();
  #isClosed = false;

  constructor(
    kv: ServiceHandlers<typeof KV>,
    leases: ServiceHandlers<typeof Lease>,
    watches: Watches,
  ) {
    this.#kv = kv;
    this.#leases = leases;
    this.#watches = watches;
  }

  /**
   * Fails all waiting calls, so that their clients retry at another node. Their queue entries last
   * as long as their leases.
   */
  close(): void {
    this.#isClosed = true;
    for (const wake of this.#waiting) wake();
  }

  /** Adds the caller to a queue, and resolves once it is first. */
  async join(
    name: Uint8Array,
    givenLease: bigint,
    value: Uint8Array,
    call: Call,
  ): Promise<AnsweredPlace> {
    const lease = givenLease === 0n ? await this.#grant(call) : givenLease;
    const { result: place } = await this.#walk(takePlace(name, lease, value), call);
    const wasThere = !call.cancelled;
    try {
      const { result: isFirst, header } = await this.#walk(waitForTurn(name, place), call);
      if (!isFirst) throw failed(Status.UNKNOWN, "mutex: session is expired");
      return { ...place, header };
    } catch (error) {
      const leaving = call.cancelled ? giveUpPlace(place, wasThere) : null;
      if (leaving !== null) await this.#txnInPlaceOf(call, leaving).catch(() => undefined);
      throw error;
    }
  }

  async #walk<Result>(line: Line<Result>, call: Call): Promise<Walked<Result>> {
    let answer: KvResponse | undefined;
    let header: ResponseHeader | undefined;
    for (;;) {
      const step = line.next(answer);
      if (step.done === true) return { result: step.value, header };
      const asked = step.value;
      if (asked.kind === "change") {
        await this.change(asked, call);
        answer = undefined;
      } else if (asked.kind === "range") {
        const found = await this.#read(asked, call);
        ({ header } = found);
        answer = rangeAnswer(found);
      } else {
        const done = await this.txn(asked, call);
        ({ header } = done);
        answer = txnAnswer(done);
      }
    }
  }

  /** Deletes a queue entry, unless its key has been recreated since. */
  leave(place: Omit<LinePlace, "lease">, call: Call) {
    return this.#txnInPlaceOf(call, leaveLine(place));
  }

  /** Runs a txn as the caller, even if the call has been cancelled. */
  #txnInPlaceOf({ caller }: Call, txn: LineTxn) {
    return this.txn(txn, { caller, cancelled: false });
  }

  /** Reads the first entry of a queue. */
  first(name: Uint8Array, call: Call): Promise<RangeResponse> {
    const order = { sortOrder: "ascend", sortTarget: "create", limit: 1 } as const;
    return this.#read({ kind: "range", ...lineOf(name), ...order }, call);
  }

  txn(txn: LineTxn, call: OuterCall) {
    return askWithin(KV.method.txn, this.#kv.txn, txnCall(txn), call);
  }

  async change({ watched, fromRevision }: Omit<LineChange, "kind">, call: Call): Promise<void> {
    this.check(call);
    let watches: readonly Watch[] = [];
    let wake = ignore;
    let stopListening = ignore;
    await new Promise<void>((resolve) => {
      wake = resolve;
      this.#waiting.add(wake);
      stopListening = call.onClose(wake);
      const listener = { isFull: false, add: wake, flush: ignore, compacted: wake, synced: ignore };
      watches = watched.map((request) =>
        this.#watches.open({ ...request, startRevision: fromRevision }, listener),
      );
    });
    for (const watch of watches) watch.close();
    stopListening();
    this.#waiting.delete(wake);
    this.check(call);
  }

  /** @throws StatusError if the call was cancelled or the node is stopping */
  check(call: Call): void {
    if (call.cancelled) throw failed(Status.CANCELLED, "context canceled");
    if (this.#isClosed) throw failureOf("stopped");
  }

  /**
   * Retries the read until there is a leader. That is safe for a read, and the caller may have
   * waited a long time.
   */
  async #read(range: RangeRequest, call: Call): Promise<RangeResponse> {
    for (;;) {
      this.check(call);
      try {
        return await askWithin(KV.method.range, this.#kv.range, rangeCall(range), call);
      } catch (error) {
        if ((error as StatusError).code !== Status.UNAVAILABLE) throw error;
        await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
      }
    }
  }

  async #grant(call: Call): Promise<bigint> {
    const request = { TTL: OWN_LEASE_TTL };
    return (await askWithin(Lease.method.leaseGrant, this.#leases.leaseGrant, request, call)).ID;
  }
}

const ignore = (): void => undefined;
