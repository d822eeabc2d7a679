/** Waits for a lock or an election under one deadline, through failovers and outages. */
import { Election } from "@raftarium/protocol/election";
import { KV } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { sleep, spawn, type Coroutine } from "./coroutine.ts";
import { onAbort, type Controller, type Signal } from "./signal.ts";
import { hedge, type CallEndpoint, type CallSettings } from "./calls.ts";
import type { Channel } from "./channel.ts";
import { RETRY_DELAY_MS, grantLease } from "./lease.ts";
import type { GrantedLease, LeasePorts, LeaseSettings } from "./lease.ts";
import type { Failure, Outcome } from "./outcome.ts";
import { REQUIRE_LEADER } from "./watch.ts";

const LOCK_TIMEOUT_MS = 10_000;
/** The time for which a waiter that gives up tries to revoke its lease. */
const REVOKE_TIMEOUT_MS = 1000;
/** The time in which a suspected node must answer, or the waiter leaves it. */
const PROBE_TIMEOUT_MS = 1000;
/** The same time, if the response may queue behind the events of watches. */
const BUSY_PROBE_TIMEOUT_MS = 10_000;

/**
 * The code of a wait that must continue under a new lease. The old one has expired, or is alive but
 * could lose its key when a server cleans up an abandoned request.
 */
const NEEDS_NEW_LEASE = "aborted";

const LEASE_EXPIRED = {
  outcome: "failed",
  code: NEEDS_NEW_LEASE,
  message: "the lease expired while waiting for the lock",
} as const;

/** The codes of the rejections that etcd's Lock and Campaign report as UNKNOWN, like all errors. */
const JOIN_REJECTIONS: ReadonlyMap<string, string> = new Map([
  ["etcdserver: permission denied", "permission denied"],
  ["etcdserver: user name is empty", "invalid argument"],
  ["etcdserver: request is too large", "invalid argument"],
]);

/** Marks a Renew request that the transport must not repeat as etcd's LeaseKeepAlive. */
export const NO_FALLBACK_HEADER = "raftarium-no-fallback";

export interface AcquiredLock<S extends Signal = Signal> {
  readonly key: Uint8Array;
  readonly fence: bigint;
  readonly lease: GrantedLease<S>;
}

/** A Lock or Campaign request that waits at a node. */
interface PendingJoin {
  readonly name: Uint8Array;
  readonly endpoint: string;
  readonly isDraining: CallEndpoint["isDraining"];
  readonly channel: Channel | undefined;
  readonly leaseId: bigint;
  readonly controller: Controller;
}

type Send<Value> = (settings: CallSettings) => Coroutine<Outcome<Value>>;

/** Acquires a lock, or campaigns in an election if `candidate` is the value to publish. */
export function* acquireLock<S extends Signal>(
  ports: LeasePorts<S>,
  name: Uint8Array,
  candidate: Uint8Array | null,
  options: LeaseSettings,
): Coroutine<Outcome<AcquiredLock<S>>> {
  const waiter = new Waiter(ports, options);
  let held: AcquiredLock<S> | null = null;
  const onRenewed = (endpoint: string, channel?: Channel): void =>
    spawn(held === null ? waiter.leaveIfStuck(endpoint, channel) : checkKey(ports, held, options));
  const grant = (settings: CallSettings) =>
    grantLease(ports, { ...options, ...settings }, onRenewed);
  // The first grant is not repeated, so that `connectMs` still reports a wrong address.
  let granted = yield* waiter.once(grant);
  while (granted.outcome === "ok") {
    const lease = granted.value;
    const acquired = yield* waiter.waitInQueue(name, candidate, lease);
    if (acquired.outcome === "ok") {
      held = acquired.value;
      return acquired;
    }
    if (acquired.code !== NEEDS_NEW_LEASE || waiter.isOver)
      return yield* giveUp(ports, lease, acquired);
    // A new leader extends every lease, so the old entry could block the queue for another TTL.
    const revoked = yield* waiter.repeat(lease.revoke);
    if (revoked.outcome !== "ok" && !isLeaseMissing(revoked))
      return yield* giveUp(ports, lease, revoked);
    granted = yield* waiter.repeat(grant);
  }
  return granted;
}

/** Ends a lock whose key was deleted, because the next waiter then holds it. */
function* checkKey(
  { call }: LeasePorts,
  { key, fence, lease }: AcquiredLock,
  { headers = {} }: LeaseSettings,
): Coroutine {
  const settings = { headers, signal: lease.lost };
  const read = yield* call(KV.method.range, { key, keysOnly: true }, "read", settings);
  if (read.outcome === "ok" && read.value.kvs[0]?.createRevision !== fence)
    lease.abandon("its key was deleted");
}

/** Makes the calls of one `acquireLock`, which share its deadline and its signals. */
class Waiter<S extends Signal> {
  readonly #ports: LeasePorts<S>;
  readonly #options: LeaseSettings;
  readonly #deadlineMs: number;
  #pending: PendingJoin | null = null;

  constructor(ports: LeasePorts<S>, options: LeaseSettings) {
    this.#ports = ports;
    this.#options = options;
    this.#deadlineMs = ports.timers.nowMs() + (options.timeoutMs ?? LOCK_TIMEOUT_MS);
  }

  get #isAborted(): boolean {
    return this.#options.signal?.aborted === true || this.#ports.closed?.aborted === true;
  }

  /** True if the wait was aborted, or has no time left for a retry. */
  get isOver(): boolean {
    return this.#isAborted || this.#ports.timers.nowMs() + RETRY_DELAY_MS >= this.#deadlineMs;
  }

  /** Makes a call that ends with the wait, or when `lost` is aborted. */
  *once<Value>(send: Send<Value>, lost?: Signal): Coroutine<Outcome<Value>> {
    const { timers, closed, createController } = this.#ports;
    const controller = createController();
    const stopListening = onAbort([this.#options.signal, closed, lost], () => controller.abort());
    const timeoutMs = Math.max(1, this.#deadlineMs - timers.nowMs());
    const { ttlSeconds: _ttlSeconds, speed: _speed, ...settings } = this.#options;
    try {
      return yield* send({ ...settings, timeoutMs, signal: controller.signal });
    } finally {
      stopListening();
    }
  }

  /** Like `once`, but repeats the call while the cluster is unavailable. */
  *repeat<Value>(send: Send<Value>, lost?: Signal): Coroutine<Outcome<Value>> {
    for (;;) {
      const result = yield* this.once(send, lost);
      if (result.outcome === "ok" || !this.#mayRetry(result, lost)) return result;
      yield* sleep(this.#ports.timers, RETRY_DELAY_MS, this.#options.signal);
    }
  }

  #mayRetry({ outcome, code }: Failure, lost?: Signal): boolean {
    if (this.isOver || lost?.aborted === true) return false;
    // An unknown outcome is retryable too: a node that is killed sends no response.
    return outcome === "unknown" || code === "unavailable";
  }

  /**
   * Like `repeat`, for a Lock or Campaign request. When etcd learns that such a request has ended, it
   * deletes the lease's key, even if a retry holds the lock by then. After an unknown outcome, the
   * lease is therefore reused only if the server implements Renew, which identifies Raftarium.
   */
  *#repeatJoin<Value>(join: Send<Value>, { id, lost }: GrantedLease): Coroutine<Outcome<Value>> {
    const { call, timers } = this.#ports;
    const headers = { ...this.#options.headers, ...REQUIRE_LEADER, [NO_FALLBACK_HEADER]: "true" };
    const renew: Send<unknown> = (settings) =>
      call(RenewalService.method.renew, { ID: id }, "repeatable", { ...settings, headers });
    for (;;) {
      const joined = yield* this.once(join, lost);
      if (joined.outcome === "ok") return joined;
      const code = JOIN_REJECTIONS.get(joined.message);
      if (code !== undefined) return { ...joined, code };
      if (!this.#mayRetry(joined, lost)) return joined;
      yield* sleep(timers, RETRY_DELAY_MS, this.#options.signal);
      if (joined.outcome === "failed") continue;
      const renewed = yield* this.repeat(renew, lost);
      if (renewed.outcome === "ok") continue;
      return renewed.code === "unimplemented" ? { ...joined, code: NEEDS_NEW_LEASE } : renewed;
    }
  }

  /** Waits for the lease's turn, or until a failure such as `NEEDS_NEW_LEASE`. */
  *waitInQueue(
    name: Uint8Array,
    candidate: Uint8Array | null,
    lease: GrantedLease<S>,
  ): Coroutine<Outcome<AcquiredLock<S>>> {
    const { call } = this.#ports;
    const { id, lost } = lease;
    // The request is sent as a write, because the short per-attempt timeout of reads would
    // interrupt the wait.
    function* join(given: CallSettings): Coroutine<Outcome<Uint8Array>> {
      const settings = { ...given, headers: { ...given.headers, ...REQUIRE_LEADER } };
      if (candidate === null) {
        const locked = yield* call(Lock.method.lock, { name, lease: id }, "write", settings);
        return locked.outcome === "ok" ? { ...locked, value: locked.value.key } : locked;
      }
      const request = { name, lease: id, value: candidate };
      const elected = yield* call(Election.method.campaign, request, "write", settings);
      if (elected.outcome !== "ok") return elected;
      return { ...elected, value: elected.value.leader?.key ?? name };
    }
    const read = (key: Uint8Array) =>
      this.repeat((settings) => call(KV.method.range, { key }, "read", settings), lost);

    const joined = yield* this.#repeatJoin((each) => this.#track(join, name, id, each), lease);
    const found = joined.outcome === "ok" ? yield* read(joined.value) : joined;
    const expired = { ...LEASE_EXPIRED, endpoint: found.endpoint, attempts: found.attempts };
    if (found.outcome !== "ok")
      return !this.#isAborted && (lost.aborted || isLeaseMissing(found)) ? expired : found;
    const [kv] = found.value.kvs;
    if (kv === undefined || lost.aborted) return expired;
    return { ...found, value: { key: kv.key, fence: kv.createRevision, lease } };
  }

  /** Sends a Lock or Campaign request that `leaveIfStuck` can cancel. */
  *#track<Value>(
    join: Send<Value>,
    name: Uint8Array,
    leaseId: bigint,
    settings: CallSettings,
  ): Coroutine<Outcome<Value>> {
    const controller = this.#ports.createController();
    const { signal } = controller;
    onAbort([settings.signal], () => controller.abort());
    const onSend = (endpoint: string, channel?: Channel, isDraining?: () => boolean) =>
      (this.#pending = { name, endpoint, channel, isDraining, leaseId, controller });
    const tracked = { ...settings, signal, onSend, isWait: true };
    const joined = yield* join(tracked);
    this.#pending = null;
    if (joined.outcome === "ok" || !signal.aborted || settings.signal?.aborted === true)
      return joined;
    // The stuck node may still receive the request and its cancellation, and then delete the lease's
    // key. etcd and nodes up to 0.8.0 do so even if it holds the lock, so the lease is replaced.
    const message = "the node stopped responding during the wait";
    return { ...joined, outcome: "failed", code: NEEDS_NEW_LEASE, message };
  }

  /**
   * Cancels the waiting request if its node is stuck, although the lease was just renewed. The waiter
   * would otherwise keep its position without learning of its turn, and block the queue.
   */
  *leaveIfStuck(renewedAt: string, renewedOver?: Channel): Coroutine {
    const pending = this.#pending;
    if (pending === null) return;
    const isSuspected = pending.endpoint !== renewedAt || pending.channel !== renewedOver;
    // The check can outlast the request, and with it the wait's own listener.
    const stopListening = onAbort([this.#ports.closed], () => pending.controller.abort());
    // A healthy node would remove the entry of a canceled request, so a suspicion is not enough.
    if ((yield* this.#isStuck(pending, isSuspected)) && this.#pending === pending)
      pending.controller.abort();
    stopListening();
  }

  /** Probes a suspected node with a renewal, or reads the queue if no probe can reach that node. */
  *#isStuck(pending: PendingJoin, isSuspected: boolean): Coroutine<boolean> {
    const { call, timers } = this.#ports;
    const { endpoint, channel, leaseId: ID } = pending;
    const { signal } = pending.controller;
    const probeMs = channel?.isBusy === true ? BUSY_PROBE_TIMEOUT_MS : PROBE_TIMEOUT_MS;
    const timeoutMs = probeMs / (this.#options.speed?.() ?? 1);
    const canProbe = (): boolean =>
      channel?.refusesRequests !== true && pending.isDraining?.() !== true;
    if (canProbe()) {
      if (!isSuspected) return false;
      const settings = { endpoint, channel, timeoutMs, signal };
      const probed = yield* call(RenewalService.method.renew, { ID }, "repeatable", settings);
      // The probe may have failed only because a GOAWAY arrived meanwhile.
      if (canProbe()) return probed.outcome !== "ok";
    }
    if (!(yield* this.#hasNoPredecessor(pending))) return false;
    // The request or its response may be in transit.
    yield* sleep(timers, timeoutMs, signal);
    return this.#pending === pending && (yield* this.#hasNoPredecessor(pending));
  }

  /** Returns true if the waiter is known to be first, or not to have reached the queue at all. */
  *#hasNoPredecessor({ name, leaseId, controller }: PendingJoin): Coroutine<boolean> {
    const settings = { headers: this.#options.headers ?? {}, signal: controller.signal };
    const read = (range: object) =>
      this.#ports.call(KV.method.range, { ...range, keysOnly: true, limit: 1n }, "read", settings);
    const key = (suffix: string): Uint8Array =>
      Uint8Array.from([...name, ...Array.from(suffix, (each) => each.charCodeAt(0))]);
    // As in etcd, an entry's key is the name, a slash and the lease in hexadecimal.
    const own = yield* read({ key: key(`/${leaseId.toString(16)}`) });
    if (own.outcome !== "ok") return false;
    const [entry] = own.value.kvs;
    if (entry === undefined) return true;
    const earlier = yield* read({
      key: key("/"),
      rangeEnd: key("0"),
      maxCreateRevision: entry.createRevision - 1n,
    });
    return earlier.outcome === "ok" && earlier.value.kvs.length === 0;
  }
}

/**
 * Revokes a waiter's lease, unless the client was closed. The wait has definitely failed only if the
 * lease is gone, because until then its entry can reach the head of the queue.
 */
function* giveUp(ports: LeasePorts, lease: GrantedLease, failure: Failure): Coroutine<Failure> {
  // This signal replaces the client's default one, which may be what ended the wait.
  const { timers, closed: signal = ports.createController().signal } = ports;
  if (signal.aborted) return { ...failure, outcome: "unknown" };
  const limits = { timeoutMs: REVOKE_TIMEOUT_MS, intervalMs: REVOKE_TIMEOUT_MS / 2 };
  const revoked = yield* hedge(timers, limits, (settings) => lease.revoke({ ...settings, signal }));
  const isGone = revoked.outcome === "ok" || isLeaseMissing(revoked);
  return { ...failure, outcome: isGone ? "failed" : "unknown" };
}

function isLeaseMissing({ code }: Failure): boolean {
  return code === "not found";
}
