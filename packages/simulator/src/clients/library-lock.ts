/** Holds a lock or wins an election with the client library, and checks when it reports the loss of its lease. */
import type { DescMethod } from "@bufbuild/protobuf";
import { Lease } from "@raftarium/protocol/etcd";
import { RenewalService } from "@raftarium/protocol/machine";
import {
  acquireLock,
  sleep,
  waitFor,
  type Coroutine,
  type UnaryCaller,
} from "@raftarium/services/client";
import { createController } from "../base/controller.ts";
import { decodeAscii, encodeAscii } from "../base/text.ts";
import type { LeaseChecker } from "./lease-checker.ts";
import type { RunContext } from "./run-context.ts";
import type { VirtualClient } from "./virtual-client.ts";

const TTL = 2;
const HOLD_MS = 1500;
/** Timers and timeouts are rounded up to whole milliseconds. */
const ROUNDING_MS = 3;

/** @param hasExited returns true once the client's process should make no further call */
export function* holdWithLibrary(
  run: RunContext,
  client: VirtualClient,
  leases: LeaseChecker,
  name: string,
  hasExited: () => boolean,
): Coroutine {
  const { rng, counts, checker, responseChecker } = run;
  const { timers } = client;
  const caller = client.createCaller({ timeoutMs: 3000, readAttemptMs: 500, retryMs: 200 });
  const lost = createController();
  const fail = (explanation: string): void =>
    checker.report({ invariant: "locks exclude", explanation, nodeIds: [] });
  let cancelCheck: (() => void) | undefined;
  const checkLost = (): void => {
    if (!lost.signal.aborted && !hasExited())
      fail("the client library has not reported the loss of a lease that may have ended");
  };

  const call: UnaryCaller = function* (method, request, ...rest) {
    if (hasExited()) yield* waitFor(() => undefined);
    const [sentMs, sentTicks] = [timers.nowMs(), leases.now()];
    const is = (other: DescMethod): boolean => other === method;
    if (is(Lease.method.leaseRevoke)) leases.giveUp((request as unknown as { ID: bigint }).ID);
    const reply = yield* caller(method, request, ...rest);
    const isGrant = is(Lease.method.leaseGrant);
    if (reply.outcome !== "ok" || !(isGrant || is(RenewalService.method.renew))) return reply;
    const { ID, TTL: ttl } = reply.value as unknown as { ID: bigint; TTL: bigint };
    if (isGrant) leases.begin(ID, TTL);
    if (ttl > 0n) leases.renewed(ID, sentTicks);
    cancelCheck?.();
    const leftMs = Math.max(0, sentMs + 1000 * Number(ttl) - timers.nowMs());
    cancelCheck = timers.after(leftMs + ROUNDING_MS, checkLost);
    return reply;
  };

  const candidate = rng.happens(0.5) ? encodeAscii("candidate") : null;
  const ports = { timers, call, createController: () => lost };
  const locked = yield* acquireLock(ports, encodeAscii(name), candidate, {
    ttlSeconds: TTL,
    timeoutMs: 3000,
  });
  if (locked.outcome !== "ok") return;
  const { key, fence, lease } = locked.value;
  const [text, before] = [decodeAscii(key), Number(fence) - 1];
  if (
    responseChecker.valueAt(text, before) !== null ||
    responseChecker.valueAt(text, before + 1) === null
  ) {
    fail(`the fencing token of ${text} is ${fence}, which is not the revision that created it`);
  }
  counts.add("lock taken");
  if (leases.isHeld(lease.id)) leases.locked(name, lease.id);
  yield* sleep(timers, rng.tail(HOLD_MS), lease.lost);
  yield* lease.revoke();
}
