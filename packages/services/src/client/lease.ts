/** Keeps a lease alive, decides when it counts as lost, and acquires locks with it. */
import { Election } from "@raftarium/protocol/election";
import { KV, Lease } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { sleep, spawn, type Coroutine } from "../base/coroutine.ts";
import type { Timers } from "../base/event-loop.ts";
import type { Controller, Signal } from "../base/signal.ts";
import type { CallSettings, UnaryCaller } from "./calls.ts";
import type { Outcome } from "./outcome.ts";

const TTL_SECONDS = 10;
const LOCK_TIMEOUT_MS = 10_000;
const RETRY_DELAY_MS = 200;
/** A longer timer would fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export interface LeasePorts<S extends Signal = Signal> {
  readonly timers: Timers;
  readonly call: UnaryCaller;
  readonly createController: () => Controller<S>;
}

export interface LeaseSettings extends CallSettings {
  /** The TTL of the lease: how long it survives without being renewed. Defaults to 10. */
  readonly ttlSeconds?: number;
  /**
   * Returns how fast cluster time runs relative to real time; the TTL is measured in cluster time.
   * Defaults to 1, but a playground may run slower.
   */
  readonly speed?: () => number;
}

export interface GrantedLease<S extends Signal = Signal> {
  readonly id: bigint;
  /** Aborted when the lease may have ended. */
  readonly lost: S;
  readonly revoke: (settings?: CallSettings) => Coroutine<Outcome<void>>;
}

/** Grants a lease and renews it every third of its TTL, until it is revoked or lost. */
export function* grantLease<S extends Signal>(
  ports: LeasePorts<S>,
  { ttlSeconds = TTL_SECONDS, speed = () => 1, ...options }: LeaseSettings,
): Coroutine<Outcome<GrantedLease<S>>> {
  const { timers, call } = ports;
  const sentMs = timers.nowMs();
  // Retrying is safe: if an attempt grants a lease but its response is lost, the unused lease
  // simply expires.
  const { leaseGrant, leaseRevoke } = Lease.method;
  const granted = yield* call(leaseGrant, { TTL: BigInt(ttlSeconds) }, "repeatable", options);
  if (granted.outcome !== "ok") return granted;
  const { ID: id, TTL } = granted.value;
  const lostController = ports.createController();
  const ttlMs = Number(TTL) * 1000;
  spawn(keepAlive(ports, { id, ttlMs, realTtlMs: () => ttlMs / speed() }, sentMs, lostController));
  const value: GrantedLease<S> = {
    id,
    lost: lostController.signal,
    *revoke(settings) {
      lostController.abort();
      const revoked = yield* call(leaseRevoke, { ID: id }, "repeatable", settings);
      return revoked.outcome === "ok" ? { ...revoked, value: undefined } : revoked;
    },
  };
  return { ...granted, value };
}

/**
 * Renews a lease until it is lost. The TTL is counted from when the last successful request was
 * sent, which is before the leader started counting.
 */
function* keepAlive(
  { timers, call }: LeasePorts,
  { id, ttlMs, realTtlMs }: { id: bigint; ttlMs: number; realTtlMs: () => number },
  sentMs: number,
  lostController: Controller,
): Coroutine {
  const { signal } = lostController;
  const intervalMs = Math.min(ttlMs / 3, TIMER_MS_MAX);
  let renewedMs = sentMs;
  let dueMs = sentMs + intervalMs;
  const expiryMs = (): number => renewedMs + realTtlMs();
  // The expiry has a timer of its own, so that no pause or slow call can delay `lost`.
  function* expire(): Coroutine {
    while (!signal.aborted && timers.nowMs() < expiryMs()) {
      yield* sleep(timers, Math.min(expiryMs() - timers.nowMs(), intervalMs), signal);
    }
    lostController.abort();
  }
  spawn(expire());
  while (!signal.aborted) {
    yield* sleep(timers, Math.max(0, dueMs - timers.nowMs()), signal);
    const startedMs = timers.nowMs();
    const timeoutMs = Math.min(expiryMs() - startedMs, TIMER_MS_MAX);
    if (signal.aborted || timeoutMs <= 0) break;
    const { renew } = RenewalService.method;
    const renewed = yield* call(renew, { ID: id }, "repeatable", { timeoutMs, signal });
    if (renewed.outcome !== "ok") dueMs = timers.nowMs() + RETRY_DELAY_MS;
    else if (renewed.value.TTL > 0n) [renewedMs, dueMs] = [startedMs, startedMs + intervalMs];
    else break;
  }
  lostController.abort();
}

/**
 * Retries a lock or election request until the deadline. The client's lease keeps its position in
 * the wait queue, even if a retry goes to another node.
 */
function* waitInQueue(
  timers: Timers,
  send: (options: CallSettings) => Coroutine<Outcome<Uint8Array>>,
  lost: Signal,
  options: CallSettings,
): Coroutine<Outcome<Uint8Array>> {
  const deadlineMs = timers.nowMs() + (options.timeoutMs ?? LOCK_TIMEOUT_MS);
  for (;;) {
    const timeoutMs = Math.max(1, deadlineMs - timers.nowMs());
    // The request is sent as a write, because the short per-attempt timeout of reads would
    // interrupt the wait.
    const acquired = yield* send({ ...options, timeoutMs });
    const isAborted = lost.aborted || options.signal?.aborted === true;
    // An unknown outcome is retryable too: a node that is killed sends no response.
    const isRetryable =
      acquired.outcome === "unknown" ||
      (acquired.outcome === "failed" && acquired.code === "unavailable");
    if (acquired.outcome === "ok" || !isRetryable || isAborted) return acquired;
    if (timers.nowMs() + RETRY_DELAY_MS >= deadlineMs) return acquired;
    yield* sleep(timers, RETRY_DELAY_MS, options.signal);
  }
}

/** Acquires a lock, or campaigns in an election if `candidate` is the value to publish. */
export function* acquireLock<S extends Signal>(
  ports: LeasePorts<S>,
  name: Uint8Array,
  candidate: Uint8Array | null,
  options: LeaseSettings,
): Coroutine<Outcome<{ key: Uint8Array; fence: bigint; lease: GrantedLease<S> }>> {
  const { timers, call } = ports;
  const held = yield* grantLease(ports, options);
  if (held.outcome !== "ok") return held;
  const lease = held.value;
  function* send(settings: CallSettings): Coroutine<Outcome<Uint8Array>> {
    if (candidate === null) {
      const locked = yield* call(Lock.method.lock, { name, lease: lease.id }, "write", settings);
      return locked.outcome === "ok" ? { ...locked, value: locked.value.key } : locked;
    }
    const request = { name, lease: lease.id, value: candidate };
    const elected = yield* call(Election.method.campaign, request, "write", settings);
    if (elected.outcome !== "ok") return elected;
    return { ...elected, value: elected.value.leader?.key ?? name };
  }
  const acquired = yield* waitInQueue(timers, send, lease.lost, options);
  const found =
    acquired.outcome === "ok"
      ? yield* call(KV.method.range, { key: acquired.value }, "read", options)
      : acquired;
  const [kv] = found.outcome === "ok" ? found.value.kvs : [];
  if (found.outcome !== "ok" || kv === undefined || lease.lost.aborted) {
    const revoked = yield* lease.revoke();
    // If the lease was revoked, a request whose outcome was unknown can no longer acquire the lock,
    // so it has definitely failed.
    if (found.outcome !== "ok") {
      return revoked.outcome === "ok" ? { ...found, outcome: "failed" } : found;
    }
    const message = "the lease expired while waiting for the lock";
    const { endpoint, attempts } = found;
    return { outcome: "failed", code: "aborted", message, endpoint, attempts };
  }
  return { ...found, value: { key: kv.key, fence: kv.createRevision, lease } };
}
