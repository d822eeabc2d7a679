/**
 * Runs the wait queues behind locks and elections, by making KV calls and watches on behalf of
 * waiting clients.
 */
import { knob } from "@raftarium/knobs";
import { Status, type ServiceHandlers, type RpcError, type Call } from "@raftarium/protocol/rpc";
import {
  abandonEntry,
  waitUntilFirst,
  FifoSet,
  dequeue,
  queueRange,
  enqueue,
  type KvResponse,
  type QueueProcedure,
  type QueueWait,
  type QueueTxn,
  type QueueEntry,
  type RangeRequest,
  type Watch,
  type Watches,
} from "@raftarium/kv";
import { KV, Lease, type RangeResponse, type ResponseHeader } from "@raftarium/protocol/etcd";
import { fromKvResponse, toRangeRequest, toTxnRequest } from "@raftarium/protocol/kv-client";
import { ERROR_MESSAGES, failed, failureOf, unknown } from "../base/errors.ts";
import { callInternally, type OuterCall } from "../request-path/inner-call.ts";
import { sleep, spawn, waitFor, type Coroutine } from "@raftarium/client-core";
import type { ServiceHost } from "../request-path/host.ts";
import type { FailoverChecks, RequireLeaderCheck } from "../request-path/require-leader.ts";
import type { StaleNodeCheck } from "../request-path/stale-node.ts";

/** The TTL in seconds of the lease that is granted for a request without one. */
const DEFAULT_LEASE_TTL = 60n;
/** The delay before a read of the queue is retried. */
const RETRY_DELAY_MS = 100;
/**
 * The maximum number of waiting calls that continue in one turn of the event loop. One write can
 * wake thousands, and each then reads its queue.
 */
const WAKE_UPS_PER_TURN_MAX = knob("waitQueues.wakeUpsPerTurnMax", 32, [1]);
const NO_LEADER = unknown(ERROR_MESSAGES.noLeader, Status.UNAVAILABLE);

export interface QueueEntryWithHeader extends QueueEntry {
  readonly header: ResponseHeader | undefined;
}

interface ProcedureResult<Result> {
  readonly result: Result;
  /** The header of the last response. */
  readonly header: ResponseHeader | undefined;
}

export class WaitQueues {
  readonly #kv: ServiceHandlers<typeof KV>;
  readonly #leases: ServiceHandlers<typeof Lease>;
  readonly #host: ServiceHost;
  readonly #watches: Watches;
  readonly #requireLeader: RequireLeaderCheck;
  readonly #staleNode: StaleNodeCheck;
  /** The calls that were ended because this node is stale or has no leader. */
  readonly #moved = new WeakSet<Call>();
  /** The calls whose last read has failed. */
  readonly #blocked = new WeakSet<Call>();
  /** The wake-up functions of the calls that wait for a change. */
  readonly #waiting = new Set<() => void>();
  /** The calls that have seen a change and wait for their turn to continue. */
  readonly #woken = new FifoSet<() => void>();
  #isWaking = false;
  #isClosed = false;

  constructor(
    kv: ServiceHandlers<typeof KV>,
    leases: ServiceHandlers<typeof Lease>,
    watches: Watches,
    host: ServiceHost,
    { requireLeader, staleNode }: FailoverChecks,
  ) {
    this.#host = host;
    this.#kv = kv;
    this.#leases = leases;
    this.#watches = watches;
    this.#requireLeader = requireLeader;
    this.#staleNode = staleNode;
  }

  /**
   * Fails all waiting calls, so that their clients retry at another node. Their queue entries last
   * as long as their leases.
   */
  close(): void {
    this.#isClosed = true;
    for (const wake of this.#waiting) wake();
  }

  /**
   * Adds the caller to the wait queue of a lock or election, and returns once the caller is first.
   */
  *join(
    name: Uint8Array,
    givenLease: bigint,
    value: Uint8Array,
    call: Call,
  ): Coroutine<QueueEntryWithHeader> {
    const lease = givenLease === 0n ? yield* this.#grant(call) : givenLease;
    const { result: entry } = yield* this.#run(enqueue(name, lease, value), call);
    const wasThere = !call.cancelled;
    try {
      const waiting = this.#run(waitUntilFirst(name, entry), call);
      const { result: isFirst, header } = yield* this.unlessMoved(call, waiting);
      this.assertActive(call);
      if (!isFirst) throw failed(Status.UNKNOWN, "mutex: session is expired");
      return { ...entry, header };
    } catch (error) {
      // A client cannot retry with a lease that this call has granted.
      const isAbandoned = call.cancelled || (givenLease === 0n && this.#moved.has(call));
      const cleanup = isAbandoned ? abandonEntry(entry, wasThere) : null;
      if (cleanup !== null) spawn(this.#txnIgnoringCancellation(call, cleanup), ignore, ignore);
      throw error;
    }
  }

  /** Runs a wait, and fails if the call has to continue at another node, even during a read. */
  *unlessMoved<Result>(call: Call, wait: Coroutine<Result>): Coroutine<Result> {
    let stopTracking = ignore;
    try {
      return yield* waitFor<Result>((resolve, reject) => {
        const end = ({ details, code }: RpcError, cause: "stale" | "leaderless"): void => {
          this.#moved.add(call);
          // The outcome is unknown, because the caller's entry stays in the queue for its retry.
          reject(cause === "stale" ? unknown(details, code, cause) : NO_LEADER);
        };
        const isBlocked = (): boolean => this.#blocked.has(call);
        stopTracking = this.#staleNode.track(call, end, { isBlocked });
        spawn(wait, resolve, reject);
      });
    } finally {
      stopTracking();
    }
  }

  *#run<Result>(procedure: QueueProcedure<Result>, call: Call): Coroutine<ProcedureResult<Result>> {
    let response: KvResponse | undefined;
    let header: ResponseHeader | undefined;
    for (;;) {
      const step = procedure.next(response);
      if (step.done === true) return { result: step.value, header };
      const request = step.value;
      if (request.kind === "change") {
        yield* this.waitForChange(request, call);
        response = undefined;
      } else if (request.kind === "range") {
        const found = yield* this.#read(request, call);
        ({ header } = found);
        response = fromKvResponse(found);
      } else {
        // Without the response, the entry of a client that has left could not be removed.
        const done = yield* this.#txnIgnoringCancellation(call, request);
        ({ header } = done);
        response = fromKvResponse(done);
      }
    }
  }

  /** Deletes a queue entry, unless its key has been recreated since. */
  leave(entry: Omit<QueueEntry, "lease">, call: Call) {
    return this.#txnIgnoringCancellation(call, dequeue(entry));
  }

  /** Runs a txn as the caller, even if the call has been canceled. */
  #txnIgnoringCancellation({ caller }: Call, txn: QueueTxn) {
    return this.txn(txn, { caller, cancelled: false });
  }

  /** Reads the first entry in the wait queue of a lock or election. */
  first(name: Uint8Array, call: Call): Coroutine<RangeResponse> {
    const order = { sortOrder: "ascend", sortTarget: "create", limit: 1 } as const;
    return this.#read({ kind: "range", ...queueRange(name), ...order }, call);
  }

  txn(txn: QueueTxn, call: OuterCall) {
    return callInternally(KV.method.txn, this.#kv.txn, toTxnRequest(txn), call);
  }

  *waitForChange({ watched, fromRevision }: Omit<QueueWait, "kind">, call: Call): Coroutine {
    this.assertActive(call);
    let watches: readonly Watch[] = [];
    let wake = ignore;
    let stopListening = ignore;
    yield* waitFor((resolve) => {
      wake = resolve;
      this.#waiting.add(wake);
      stopListening = call.onClose(wake);
      const add = (): void => this.#wakeInTurn(wake);
      const listener = { isFull: false, add, flush: ignore, compacted: add, synced: ignore };
      watches = watched.map((request) =>
        this.#watches.open({ ...request, startRevision: fromRevision }, listener),
      );
    });
    for (const watch of watches) watch.close();
    stopListening();
    this.#waiting.delete(wake);
    this.#woken.delete(wake);
    this.assertActive(call);
  }

  #wakeInTurn(wake: () => void): void {
    this.#woken.add(wake);
    if (this.#isWaking) return;
    this.#isWaking = true;
    this.#host.loop.soon(() => this.#wakeSome());
  }

  #wakeSome(): void {
    this.#isWaking = this.#woken.size > 0;
    if (!this.#isWaking) return;
    for (let count = 0; count < WAKE_UPS_PER_TURN_MAX.value; count += 1) this.#woken.shift()?.();
    this.#host.loop.soon(() => this.#wakeSome());
  }

  /** @throws RpcError if the call was canceled, or has to continue at another node */
  assertActive(call: Call): void {
    if (call.cancelled || this.#moved.has(call)) throw failed(Status.CANCELLED, "context canceled");
    if (this.#isClosed) throw failureOf("stopped");
    if (this.#requireLeader.isStranded(call)) throw NO_LEADER;
  }

  /**
   * Performs a read, retrying until there is a leader. Retrying a read is safe, and failing would
   * be costly because the caller may have waited in the queue for a long time.
   */
  *#read(range: RangeRequest, call: Call): Coroutine<RangeResponse> {
    // A canceled read would end only at its timeout, and delay the removal of the entry.
    const outer = { caller: call.caller, cancelled: false };
    for (;;) {
      this.assertActive(call);
      try {
        const request = toRangeRequest(range);
        const found = yield* callInternally(KV.method.range, this.#kv.range, request, outer);
        this.#blocked.delete(call);
        return found;
      } catch (error) {
        if ((error as RpcError).code !== Status.UNAVAILABLE) throw error;
        this.#blocked.add(call);
        yield* sleep(this.#host.loop, RETRY_DELAY_MS);
      }
    }
  }

  *#grant(call: Call): Coroutine<bigint> {
    const request = { TTL: DEFAULT_LEASE_TTL };
    return (yield* callInternally(Lease.method.leaseGrant, this.#leases.leaseGrant, request, call))
      .ID;
  }
}

const ignore = (): void => undefined;
