/** Tests how the client library interprets the failures that no simulated node sends. */
import { create } from "@bufbuild/protobuf";
import { KV, WatchResponseSchema } from "@raftarium/protocol/etcd";
import { RpcError, Status } from "@raftarium/protocol/rpc";
import { expect, test, vi } from "vitest";
import {
  spawn,
  waitFor,
  createCaller,
  grantLease,
  outcomeOfAttempt,
  STALE_TOKEN_ERRORS,
  mayResumeAfter,
  resumeRevision,
} from "@raftarium/client-core";
import { failed } from "./errors.ts";

test.each([
  ["PERMISSION_DENIED", "failed"],
  ["INTERNAL", "unknown"],
] as const)("without an outcome trailer, %s counts as %s", (name, outcome) => {
  expect(outcomeOfAttempt({ code: Status[name], details: "", trailers: {} })).toBe(outcome);
});

test.each([
  ["grpc: received message larger than max (3000011 vs. 2097152)", "failed"],
  ["grpc: trying to send message larger than max (3000011 vs. 2097152)", "unknown"],
])("a write that ends with '%s' counts as %s", (details, outcome) => {
  const error = { code: Status.RESOURCE_EXHAUSTED, details, trailers: {} };
  expect(outcomeOfAttempt(error, () => 3_000_011)).toBe(outcome);
});

test.each(["UNAVAILABLE", "FAILED_PRECONDITION"] as const)(
  "writes and watches may leave a learner of etcd that responds with %s",
  (name) => {
    const error = new RpcError(Status[name], "etcdserver: rpc not supported for learner");
    expect([outcomeOfAttempt(error), mayResumeAfter(error)]).toEqual(["failed", true]);
  },
);

test.each(STALE_TOKEN_ERRORS)("a watch that is canceled with '%s' may resume", (cancelReason) => {
  const response = create(WatchResponseSchema, { canceled: true, cancelReason });
  expect(() => resumeRevision(response, 5n)).toThrow(
    expect.objectContaining({ code: Status.UNAVAILABLE }),
  );
});

test("a call whose last attempt times out keeps the advice of the attempt before it", () => {
  const errors = [
    failed(Status.UNAVAILABLE, "etcdserver: no leader", undefined, "check the firewall"),
    new RpcError(Status.DEADLINE_EXCEEDED, "the operation timed out"),
  ];
  const endpoint = {
    name: "follower",
    ready: () => waitFor((resolve) => resolve()),
    unary: () => waitFor<never>((_resolve, reject) => reject(errors.shift())),
  };
  const call = createCaller({
    endpoints: [endpoint],
    timers: { nowMs: () => 0 },
    retryMs: 0,
  } as never);
  const onOutcome = vi.fn();
  spawn(
    (function* () {
      onOutcome(yield* call(KV.method.put, {}, "write"));
    })(),
  );
  expect(onOutcome.mock.calls).toMatchObject([
    [{ code: "deadline exceeded", advice: "check the firewall" }],
  ]);
});

test("a lease is lost as soon as a renewal finds it revoked", () => {
  const ttls = [9n, 0n];
  const call = () =>
    waitFor<object>((resolve) => resolve({ outcome: "ok", value: { ID: 1n, TTL: ttls.shift() } }));
  const after = vi.fn((_delayMs: number, _task: () => void) => () => {});
  const lost = new AbortController();
  const ports = { timers: { nowMs: () => 0, after }, call, createController: () => lost };
  spawn(grantLease(ports as never, {}));
  expect(lost.signal.aborted).toBe(false);
  after.mock.lastCall![1]();
  expect(lost.signal.aborted).toBe(true);
});
