/** Keeps a lease alive, and decides when it counts as lost. */
import { Lease } from "@raftarium/protocol/etcd";
import { RenewalService } from "@raftarium/protocol/machine";
import { sleep, spawn, type Coroutine } from "./coroutine.ts";
import type { Timers } from "./timers.ts";
import { onAbort, type Controller, type Signal } from "./signal.ts";
import { hedge, type CallSettings, type InternalCallSettings, type UnaryCaller } from "./calls.ts";
import type { Channel } from "./channel.ts";
import type { Outcome } from "./outcome.ts";

const TTL_SECONDS = 10;
export const RETRY_DELAY_MS = 200;
/** A longer timer would fire at once. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

export interface LeasePorts<S extends Signal = Signal> {
  readonly timers: Timers;
  readonly call: UnaryCaller;
  readonly createController: () => Controller<S>;
  /** Aborted when the client is closed, which ends renewals and waits. */
  readonly closed?: Signal | undefined;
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
  /** Aborts `lost` with this reason, which ends the renewals. */
  readonly abandon: (reason: string) => void;
  readonly revoke: (settings?: CallSettings) => Coroutine<Outcome<void>>;
}

/** Grants a lease and renews it every third of its TTL, until it is revoked or lost. */
export function* grantLease<S extends Signal>(
  ports: LeasePorts<S>,
  { ttlSeconds = TTL_SECONDS, speed = () => 1, ...options }: LeaseSettings,
  onRenewed?: RenewedLease["onRenewed"],
): Coroutine<Outcome<GrantedLease<S>>> {
  const { timers, call } = ports;
  let sentMs = timers.nowMs();
  const timed = { ...options, onSend: () => (sentMs = timers.nowMs()) };
  // Retrying is safe: if an attempt grants a lease but its response is lost, the unused lease
  // simply expires.
  const { leaseGrant, leaseRevoke } = Lease.method;
  const granted = yield* call(leaseGrant, { TTL: BigInt(ttlSeconds) }, "repeatable", timed);
  if (granted.outcome !== "ok") return granted;
  const { ID: id, TTL } = granted.value;
  const lostController = ports.createController();
  spawn(
    keepAlive(ports, { id, ttlSeconds: Number(TTL), sentMs, speed, onRenewed }, lostController),
  );
  const value: GrantedLease<S> = {
    id,
    lost: lostController.signal,
    abandon: (reason) => lostController.abort(reason),
    *revoke(settings) {
      lostController.abort("the lease was revoked");
      const revoked = yield* call(leaseRevoke, { ID: id }, "repeatable", settings);
      return revoked.outcome === "ok" ? { ...revoked, value: undefined } : revoked;
    },
  };
  return { ...granted, value };
}

export interface RenewedLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The time at which the successful grant or renewal was sent. */
  readonly sentMs: number;
  readonly speed?: () => number;
  /** Called with the endpoint and the connection that answered each successful renewal. */
  readonly onRenewed?: ((endpoint: string, channel?: Channel) => void) | undefined;
}

/**
 * Renews a lease until it is lost. The TTL is counted from when the last successful request was
 * sent, which is before the leader started counting.
 */
export function* keepAlive(
  { timers, call, closed }: LeasePorts,
  { id, ttlSeconds, sentMs, speed = () => 1, onRenewed }: RenewedLease,
  lostController: Controller,
): Coroutine {
  const { signal } = lostController;
  const ttlMs = ttlSeconds * 1000;
  const intervalMs = Math.min(ttlMs / 3, TIMER_MS_MAX);
  let renewedMs = sentMs;
  let dueMs = sentMs + intervalMs;
  let latencyMs = 0;
  const leftMs = (): number => renewedMs + ttlMs / speed() - timers.nowMs();
  let cause = "";
  const lapse = (): void =>
    lostController.abort(`the lease was not renewed within its TTL${cause}`);
  // The expiry has a timer of its own, so that no pause or slow call can delay `lost`.
  function* expire(): Coroutine {
    while (!signal.aborted && leftMs() > 0) {
      yield* sleep(timers, Math.min(leftMs(), intervalMs), signal);
    }
    lapse();
  }
  function* renew(settings: InternalCallSettings) {
    let startedMs = timers.nowMs();
    let channel: Channel | undefined;
    const onSend: InternalCallSettings["onSend"] = (endpoint, used) => {
      [startedMs, channel] = [timers.nowMs(), used];
      settings.onSend?.(endpoint, used);
    };
    const timed = { ...settings, signal, onSend };
    const renewed = yield* call(RenewalService.method.renew, { ID: id }, "repeatable", timed);
    return { renewed, startedMs, channel };
  }
  const stopListening = onAbort([closed], () => lostController.abort("the client was closed"));
  spawn(expire());
  while (!signal.aborted) {
    yield* sleep(timers, Math.max(0, dueMs - timers.nowMs()), signal);
    const timeoutMs = Math.min(leftMs(), TIMER_MS_MAX);
    if (signal.aborted || timeoutMs <= 0) break;
    const limits = { timeoutMs, intervalMs: ttlMs / speed() / 6, latencyMs };
    const { renewed, startedMs, channel } = yield* hedge(timers, limits, renew);
    if (renewed.outcome !== "ok") {
      dueMs = timers.nowMs() + RETRY_DELAY_MS;
      // Unlike an outage, a server that cannot renew leases is a mistake that the user must fix.
      if (renewed.code === "unimplemented") cause = `: ${renewed.message}`;
    } else if (renewed.value.TTL > 0n) {
      cause = "";
      [renewedMs, dueMs] = [startedMs, startedMs + intervalMs];
      latencyMs = timers.nowMs() - startedMs;
      onRenewed?.(renewed.endpoint, channel);
    } else lostController.abort("the lease has expired or was revoked");
  }
  lapse();
  stopListening();
}
