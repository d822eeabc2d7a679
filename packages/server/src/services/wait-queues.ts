/** Locks and elections at this node: it asks the cluster for those who wait, and wakes them. */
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

/** Seconds that a lock lives without a lease of its own. */
const OWN_LEASE_TTL = 60n;
/** How long to wait before asking again for whoever is before, milliseconds. */
const AGAIN_MS = 100;

export interface AnsweredPlace extends LinePlace {
  readonly header: ResponseHeader | undefined;
}

interface Walked<Result> {
  readonly result: Result;
  /** Of the last answer. */
  readonly header: ResponseHeader | undefined;
}

export class Lines {
  readonly #kv: ServiceHandlers<typeof KV>;
  readonly #leases: ServiceHandlers<typeof Lease>;
  readonly #watches: Watches;
  /** What ends the waiting of each. */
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

  /** All who wait hear that they have to ask elsewhere. They keep their places while their leases live. */
  close(): void {
    this.#isClosed = true;
    for (const wake of this.#waiting) wake();
  }

  /** Resolves once the caller is the first in line. */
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

  /** Deletes the key, if it is still the same one. */
  leave(place: Omit<LinePlace, "lease">, call: Call) {
    return this.#txnInPlaceOf(call, leaveLine(place));
  }

  /** For a caller who may have gone. */
  #txnInPlaceOf({ caller }: Call, txn: LineTxn) {
    return this.txn(txn, { caller, cancelled: false });
  }

  /** Whoever is the first in line now. */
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

  /** @throws StatusError if nobody waits any more, or this node stops. */
  check(call: Call): void {
    if (call.cancelled) throw failed(Status.CANCELLED, "context canceled");
    if (this.#isClosed) throw failureOf("stopped");
  }

  /** Asks again until there is a leader: nothing changes by it, and the caller may have waited for long. */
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
