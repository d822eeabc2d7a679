/** Tests the client's retries, failover and outcomes against scripted endpoints. */
import { create } from "@bufbuild/protobuf";
import { Code, ConnectError, createRouterTransport, type Transport } from "@connectrpc/connect";
import { KV, Maintenance, PutResponseSchema } from "@raftarium/protocol/etcd";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createRaftClient } from "./client.ts";
import type { Endpoint } from "./calls.ts";
import { NO_RESPONSE_MESSAGE } from "./outcome.ts";
import { withoutTimeout, useAttemptClock } from "./testing/time.ts";

const KEY = new Uint8Array([1]);

type Handler = () => unknown;

/**
 * Creates endpoints with scripted responses to puts and ranges. `calls` records the endpoint of
 * each request, in order.
 */
function scripted(handlers: Record<string, Handler>): { endpoints: Endpoint[]; calls: string[] } {
  const calls: string[] = [];
  const endpoints = Object.entries(handlers).map(([name, handler]) => {
    const handle = (): never => {
      calls.push(name);
      return handler() as never;
    };
    const transport = createRouterTransport(({ service }) => {
      service(KV, { put: handle, range: handle });
    });
    return { name, transport };
  });
  return { endpoints, calls };
}

function rejectWith(code: Code, text: string, outcome?: string, reason?: string): Handler {
  const handler = {
    ...(outcome !== undefined && { "raftarium-outcome": outcome }),
    ...(reason !== undefined && { "raftarium-reason": reason }),
  };
  return () => {
    throw new ConnectError(text, code, handler);
  };
}

const ok: Handler = () => ({});
const noLeader = rejectWith(Code.Unavailable, "etcdserver: no leader", "failed");
const lost = rejectWith(Code.Unavailable, "etcdserver: request timed out", "unknown");

function clientOf(endpoints: Endpoint[], timeoutMs = 5000) {
  return createRaftClient({ endpoints, timeoutMs, retryMs: 1 });
}

describe("writes", () => {
  test("a write is retried at the next endpoint after a definite failure", async () => {
    const { endpoints, calls } = scripted({ a: noLeader, b: ok });
    const result = await clientOf(endpoints).put({ key: KEY });
    expect(result).toMatchObject({ outcome: "ok", endpoint: "b", attempts: 2 });
    expect(calls).toEqual(["a", "b"]);
  });

  test("a write starts at the endpoint that last responded", async () => {
    const { endpoints, calls } = scripted({ a: noLeader, b: ok });
    const client = clientOf(endpoints);
    await client.put({ key: KEY });
    await client.put({ key: KEY });
    expect(calls).toEqual(["a", "b", "b"]);
  });

  test("a late success does not bring the client back to a stale node", async () => {
    const late = Promise.withResolvers<object>();
    const stale = rejectWith(Code.Unavailable, "not keeping up", "unknown", "stale");
    const a = vi.fn(stale).mockImplementationOnce(() => late.promise);
    const { endpoints, calls } = scripted({ a, b: ok });
    const client = clientOf(endpoints);
    const slow = client.put({ key: KEY });
    await expect.poll(() => calls).toEqual(["a"]);
    await client.put({ key: KEY });
    late.resolve({});
    expect(await slow).toMatchObject({ outcome: "ok", endpoint: "a" });
    expect(await client.put({ key: KEY })).toMatchObject({ endpoint: "b" });
  });

  test.each([
    ["the node reports an unknown outcome", lost],
    ["the connection broke", rejectWith(Code.Unavailable, "socket hang up")],
    ["a stream ended", rejectWith(Code.Aborted, "ended")],
    ["the deadline expired", rejectWith(Code.DeadlineExceeded, "too late")],
  ])("a write is not retried after an unknown outcome: %s", async (_title, handler) => {
    const { endpoints, calls } = scripted({ a: handler, b: ok });
    const result = await clientOf(endpoints).put({ key: KEY });
    expect(result).toMatchObject({ outcome: "unknown", endpoint: "a", attempts: 1 });
    expect(calls).toEqual(["a"]);
  });

  test("the next write starts at another endpoint after an unknown outcome", async () => {
    const { endpoints, calls } = scripted({ a: lost, b: ok });
    const client = clientOf(endpoints);
    await client.put({ key: KEY });
    expect(await client.put({ key: KEY })).toMatchObject({ outcome: "ok" });
    expect(calls).toEqual(["a", "b"]);
  });

  test("a write that is rejected as invalid is not retried", async () => {
    const { endpoints, calls } = scripted({
      a: rejectWith(Code.InvalidArgument, "bad key"),
      b: ok,
    });
    expect(await clientOf(endpoints).put({ key: KEY })).toEqual({
      outcome: "failed",
      code: "invalid argument",
      message: "bad key",
      endpoint: "a",
      attempts: 1,
    });
    expect(calls).toEqual(["a"]);
  });

  test("a write fails definitely if every endpoint rejects it until the timeout", async () => {
    const { endpoints, calls } = scripted({ a: noLeader, b: noLeader });
    useAttemptClock(calls);
    const result = await clientOf(endpoints.map(withoutTimeout), 50).put({ key: KEY });
    expect(result).toMatchObject({ outcome: "failed", message: "etcdserver: no leader" });
    expect(calls).toHaveLength(50);
  });

  test("a write is not retried if the retry delay would exceed the deadline", async () => {
    const { endpoints } = scripted({ a: noLeader });
    const client = createRaftClient({ endpoints, timeoutMs: 5000, retryMs: 7500 });
    expect(await client.put({ key: KEY })).toMatchObject({ outcome: "failed", attempts: 1 });
  });

  test("a write is not retried if the retry timer fires late and the deadline has almost passed", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { endpoints } = scripted({ a: noLeader });
    const client = createRaftClient({
      endpoints: endpoints.map(withoutTimeout),
      timeoutMs: 1000,
      retryMs: 100,
    });
    const result = client.put({ key: KEY });
    while (vi.getTimerCount() === 0) await new Promise((resolve) => setImmediate(resolve));
    const lateClock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 950);
    onTestFinished(() => lateClock.mockRestore());
    vi.advanceTimersToNextTimer();
    expect(await result).toMatchObject({ outcome: "failed", attempts: 1 });
  });

  test("a write is retried at the next endpoint if the connection is refused", async () => {
    const { endpoints } = scripted({ b: ok });
    const refused: Pick<Transport, "unary"> = {
      unary: () => {
        const cause = Object.assign(new Error("refused"), { syscall: "connect" });
        return Promise.reject(new ConnectError("refused", Code.Unavailable, {}, undefined, cause));
      },
    };
    const a = { name: "a", transport: refused as Transport };
    const result = await clientOf([a, ...endpoints]).put({ key: KEY });
    expect(result).toMatchObject({ outcome: "ok", endpoint: "b", attempts: 2 });
  });
});

test("a call fails before its timeout only if all its endpoints were removed from the cluster", async () => {
  const removed = rejectWith(Code.Unavailable, "unread", "failed", "removed");
  const { endpoints, calls } = scripted({ a: removed, b: noLeader, c: removed });
  const client = clientOf(endpoints);
  // The client keeps retrying at the other endpoints when one endpoint reports that it was removed
  // from the cluster.
  expect(await client.put({ key: KEY }, { attemptsMax: 7 })).toMatchObject({ outcome: "failed" });
  expect(calls).toEqual(["a", "b", "c", "a", "b", "c", "a"]);
  expect(await client.range({ key: KEY }, { endpoint: "c" })).toMatchObject({
    outcome: "failed",
    message: "unread",
    attempts: 1,
  });
  const gone = scripted({ a: removed, b: removed });
  expect(await clientOf(gone.endpoints).put({ key: KEY })).toMatchObject({ outcome: "failed" });
  expect(gone.calls).toEqual(["a", "b"]);
});

test("a call fails after connectMs if no endpoint accepts a connection", async () => {
  const unary = vi.fn((): Promise<never> => {
    const cause = Object.assign(new Error("refused"), { syscall: "connect" });
    return Promise.reject(new ConnectError("refused", Code.Unavailable, {}, undefined, cause));
  });
  const transport = { unary } as unknown as Transport;
  const names = ["a", "b"];
  const client = createRaftClient({
    endpoints: names.map((name) => ({ name, transport })),
    timeoutMs: 600_000,
    connectMs: 20,
    retryMs: 1,
  });
  useAttemptClock(unary.mock.calls);
  const result = await client.put({ key: KEY });
  expect(result).toMatchObject({ outcome: "failed", message: "refused", attempts: 20 });
});

describe("reads", () => {
  test("a read is retried even after an unknown outcome", async () => {
    const { endpoints, calls } = scripted({ a: lost, b: rejectWith(Code.Aborted, "x"), c: ok });
    expect(await clientOf(endpoints).range({ key: KEY })).toMatchObject({ outcome: "ok" });
    expect(calls).toEqual(["a", "b", "c"]);
  });

  test("a read moves to the next endpoint after readAttemptMs without a response", async () => {
    const never = (): Promise<never> => new Promise(() => {});
    const { endpoints, calls } = scripted({ a: never, b: ok });
    const [a, b] = endpoints as [Endpoint, Endpoint];
    const client = createRaftClient({ endpoints: [a, withoutTimeout(b)], readAttemptMs: 5 });
    expect(await client.range({ key: KEY })).toMatchObject({ outcome: "ok", endpoint: "b" });
    expect(calls).toEqual(["a", "b"]);
  });

  test("the timeout of a read attempt doubles each time all endpoints have been tried", async () => {
    const waits: number[] = [];
    const unary: Transport["unary"] = (_method, _signal, timeoutMs = 0) => {
      waits.push(timeoutMs);
      return Promise.reject(new ConnectError("too slow", Code.DeadlineExceeded));
    };
    const transport = { unary } as unknown as Transport;
    const endpoints = ["a", "b"].map((name) => ({ name, transport }));
    const client = createRaftClient({ endpoints, readAttemptMs: 100, retryMs: 1 });
    await client.range({ key: KEY }, { attemptsMax: 6 });
    expect(waits).toEqual([100, 100, 200, 200, 400, 400]);
  });

  test("a read with the endpoint option goes only to that endpoint", async () => {
    const { endpoints, calls } = scripted({ a: ok, b: ok });
    await clientOf(endpoints).range({ key: KEY }, { endpoint: "b" });
    expect(calls).toEqual(["b"]);
  });

  test("a read fails when its signal is aborted", async () => {
    const { endpoints } = scripted({ a: noLeader });
    const result = clientOf(endpoints).range({ key: KEY }, { signal: AbortSignal.timeout(5) });
    expect(await result).toMatchObject({ outcome: "failed" });
  });
});

test("findLeader returns the leader with the highest term, or null if there is none", async () => {
  const node = (name: string, memberId: bigint, leader: bigint, raftTerm: bigint): Endpoint => ({
    name,
    transport: createRouterTransport(({ service }) => {
      service(Maintenance, { status: () => ({ header: { memberId }, leader, raftTerm }) });
    }),
  });
  const stale = node("stale", 1n, 1n, 3n);
  const follower = node("follower", 2n, 3n, 4n);
  const leader = node("leader", 3n, 3n, 4n);
  expect(await clientOf([stale, follower, leader]).findLeader()).toBe("leader");
  expect(await clientOf([follower]).findLeader()).toBeNull();
});

describe("a leader that responds only to the fourth attempt", () => {
  function slowLeader() {
    const timeoutsMs: number[] = [];
    const transport = createRouterTransport(({ service }) => {
      const status = () => ({ header: { memberId: 1n }, leader: 1n });
      service(Maintenance, { status, moveLeader: () => ({}) });
    });
    const clock = vi.spyOn(performance, "now").mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    // As on a real connection, an attempt ends after at most ten seconds of silence.
    const ready = async (timeoutMs: number): Promise<void> => {
      if (timeoutsMs.length === 3) return;
      timeoutsMs.push(timeoutMs);
      clock.mockReturnValue(performance.now() + Math.min(timeoutMs, 10_000));
      throw new ConnectError(NO_RESPONSE_MESSAGE, Code.Unavailable);
    };
    return { endpoints: [{ name: "leader", transport, ready }], timeoutsMs };
  }

  test.each([
    [50, "failed", [50]],
    [5000, "failed", [2000, 3000]],
    [60_000, "ok", [2000, 4000, 8000]],
  ])("moveLeader searches for it for up to %i ms", async (timeoutMs, outcome, attemptsMs) => {
    const { endpoints, timeoutsMs } = slowLeader();
    expect(await clientOf(endpoints, timeoutMs).moveLeader(2n)).toMatchObject({ outcome });
    expect(timeoutsMs).toEqual(attemptsMs);
  });

  test.each([
    [15_000, "failed"],
    [60_000, "ok"],
  ])("status waits for it for up to %i ms", async (timeoutMs, outcome) => {
    const [status] = await clientOf(slowLeader().endpoints).status({ timeoutMs });
    expect(status?.outcome).toMatchObject({ outcome });
    expect(performance.now()).toBe(Math.min(timeoutMs, 30_000));
  });
});

test("a successful outcome contains the full response", async () => {
  const { endpoints } = scripted({
    a: () => create(PutResponseSchema, { header: { revision: 7n } }),
  });
  const result = await clientOf(endpoints).put({ key: KEY });
  expect(result).toMatchObject({ value: { header: { revision: 7n } } });
});
