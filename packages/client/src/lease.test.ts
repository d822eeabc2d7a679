/** Tests lease renewal and lock acquisition with fake timers. */
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { Compare_CompareResult, Compare_CompareTarget } from "@raftarium/protocol/etcd";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Endpoint, ManagedEndpoint } from "./calls.ts";
import { createRaftClient, type RaftClient } from "./client.ts";
import { campaign, holdLease, lock } from "./lease.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns a fake client that responds to every call after `latencyMs`. */
function clientOf(latencyMs: number): RaftClient {
  const response = { outcome: "ok", value: { ID: 1n, TTL: 2n } };
  const call = () => new Promise((done) => setTimeout(done, latencyMs, response));
  return { call } as unknown as RaftClient;
}

async function isLostAfter(speed: number): Promise<boolean> {
  const holding = holdLease(clientOf(1800), { ttlSeconds: 2, speed: () => speed });
  await vi.advanceTimersByTimeAsync(1800);
  const held = await holding;
  await vi.advanceTimersByTimeAsync(30_000);
  return held.outcome !== "ok" || held.value.lost.aborted;
}

test("a held lease measures its TTL in cluster time when the cluster is slowed down", async () => {
  expect(await isLostAfter(1)).toBe(true);
  expect(await isLostAfter(1 / 20)).toBe(false);
});

test("a lease is lost at the end of its TTL if a renewal fails just before that", async () => {
  const call = async ({ localName }: { localName: string }) =>
    localName === "renew"
      ? new Promise((done) => setTimeout(done, 1950, { outcome: "failed" }))
      : { outcome: "ok", value: { ID: 1n, TTL: 3n } };
  const held = await holdLease({ call } as unknown as RaftClient);
  await vi.advanceTimersByTimeAsync(2999);
  expect(held).toMatchObject({ value: { lost: { aborted: false } } });
  await vi.advanceTimersByTimeAsync(1);
  expect(held).toMatchObject({ value: { lost: { aborted: true } } });
});

test("a lease whose TTL is longer than the longest timer is not polled", async () => {
  const call = async () => ({ outcome: "ok", value: { ID: 1n, TTL: 10n ** 8n } });
  await holdLease({ call } as unknown as RaftClient);
  const startedMs = Date.now();
  await vi.advanceTimersToNextTimerAsync();
  expect(Date.now() - startedMs).toBe(2 ** 31 - 1);
});

test("lock fails if its lease was not renewed in time, even though its key still exists", async () => {
  const value = { ID: 1n, TTL: 2n, key: new Uint8Array(), kvs: [{ createRevision: 7n }] };
  const client = {
    call: (...[{ localName }, , options]: Parameters<RaftClient["call"]>) =>
      new Promise((done) => {
        if (localName === "renew") setTimeout(done, options?.timeoutMs, { outcome: "unknown" });
        else setTimeout(done, localName === "lock" ? 2500 : 100, { outcome: "ok", value });
      }),
  } as unknown as RaftClient;
  const locking = lock(client, new Uint8Array(), { ttlSeconds: 2, timeoutMs: 2700 });
  await vi.advanceTimersByTimeAsync(5000);
  expect(await locking).toMatchObject({ outcome: "failed", code: "aborted" });
});

/**
 * Returns a fake client that gives each method listed in `outcomes` that outcome. All other methods
 * succeed.
 */
function clientWith(outcomes: Record<string, string>): RaftClient {
  const value = { ID: 1n, TTL: 2n, key: new Uint8Array(), kvs: [{ createRevision: 7n }] };
  const call = async ({ localName }: { localName: string }) => ({
    outcome: outcomes[localName] ?? "ok",
    value,
  });
  return { call } as unknown as RaftClient;
}

test.each([
  ["ok", "failed"],
  ["unknown", "unknown"],
])(
  "if lock times out and revoking its lease is %s, the outcome is %s",
  async (leaseRevoke, outcome) => {
    const client = clientWith({ lock: "unknown", leaseRevoke });
    expect(await lock(client, new Uint8Array(), { timeoutMs: 1 })).toMatchObject({ outcome });
  },
);

test.each([
  ["lock", (client: RaftClient) => lock(client, "job")],
  ["campaign", (client: RaftClient) => campaign(client, "job", "me")],
])("the holder of a %s loses it at the first renewal after its key is deleted", async (_, take) => {
  const value = { ID: 1n, TTL: 3n, key: new Uint8Array(), kvs: [{ createRevision: 7n }] };
  let readOutcome = "ok";
  const call = async ({ localName }: { localName: string }) => ({
    outcome: localName === "range" ? readOutcome : "ok",
    value,
  });
  const held = await take({ call } as unknown as RaftClient);
  await vi.advanceTimersByTimeAsync(5500);
  // A failed read says nothing about the key.
  [value.kvs, readOutcome] = [[], "failed"];
  await vi.advanceTimersByTimeAsync(5000);
  expect(held).toMatchObject({ value: { lost: { aborted: false } } });
  readOutcome = "ok";
  await vi.advanceTimersByTimeAsync(1000);
  expect(held).toMatchObject({ value: { lost: { reason: { message: "its key was deleted" } } } });
});

test("a held lock reports the key and the create revision that a fenced write compares", async () => {
  const key = Uint8Array.of(1, 2);
  const value = { ID: 1n, TTL: 2n, key, kvs: [{ key, createRevision: 7n }] };
  const client = { call: async () => ({ outcome: "ok", value }) } as unknown as RaftClient;
  const fenceCompare = {
    key,
    target: Compare_CompareTarget.CREATE,
    result: Compare_CompareResult.EQUAL,
    targetUnion: { case: "createRevision", value: 7n },
  };
  expect(await lock(client, "job")).toMatchObject({ value: { key, fence: 7n, fenceCompare } });
});

test("the timeout passed to lock() does not limit how long the lock is held", async () => {
  const locked = await lock(clientWith({}), new Uint8Array(), { timeoutMs: 100 });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(locked).toMatchObject({ outcome: "ok", value: { lost: { aborted: false } } });
});

/**
 * Creates a client of fake nodes, which grant leases with a TTL of 3 s. Each node is a function that
 * returns its latency for a method. `answered` lists the calls that got a response.
 */
function clusterOf(...nodes: readonly ((method: string) => number)[]) {
  const answered: string[] = [];
  let leaseCount = 0n;
  const endpoints = nodes.map((latencyMsOf, at): Endpoint => {
    const unary: Transport["unary"] = ({ localName }, signal, timeoutMs, _headers, request) =>
      new Promise((resolve, reject) => {
        const fail = (code: Code): void => reject(new ConnectError("no response", code));
        signal?.addEventListener("abort", () => fail(Code.Canceled));
        setTimeout(fail, timeoutMs, Code.DeadlineExceeded);
        const latencyMs = latencyMsOf(localName);
        if (latencyMs === Infinity) return;
        setTimeout(() => {
          if (localName === "leaseGrant") leaseCount += 1n;
          const { lease = leaseCount, ID = lease } = request as { ID?: bigint; lease?: bigint };
          answered.push(`${localName} ${ID}`);
          const key = Uint8Array.of(1);
          resolve({ message: { ID, TTL: 3n, key, kvs: [{ key, createRevision: 7n }] } } as never);
        }, latencyMs);
      });
    return { name: `node ${at}`, transport: { unary } as Transport };
  });
  return { client: createRaftClient({ endpoints }), endpoints, answered };
}

const only =
  (...methods: string[]) =>
  (method: string) =>
    methods.includes(method) ? 100 : Infinity;
const NAME = Uint8Array.of(1);

/** Advances the time, and returns the promise's value, or "pending". */
async function after<Value>(ms: number, promise: Promise<Value>): Promise<Value | "pending"> {
  await vi.advanceTimersByTimeAsync(ms);
  return Promise.race([promise, Promise.resolve("pending" as const)]);
}

test("a lease's TTL counts from the sending of the successful attempt", async () => {
  const holding = holdLease(clusterOf(only(), only("leaseGrant")).client);
  expect(await after(2000 + 2999, holding)).toMatchObject({ value: { lost: { aborted: false } } });
  expect(await after(1, holding)).toMatchObject({ value: { lost: { aborted: true } } });
});

test.each([
  ["its node is paused", [only("leaseGrant"), only("renew"), only("renew")]],
  ["every node is slow", [() => 1200, () => 1200, () => 1200]],
])("a lease with a TTL of 3 s is kept if %s", async (_, nodes) => {
  const holding = holdLease(clusterOf(...nodes).client);
  expect(await after(30_000, holding)).toMatchObject({ value: { lost: { aborted: false } } });
});

test("a waiter replaces its lease after an outage, but a holder does not", async () => {
  let node = only("leaseGrant");
  const { client, answered } = clusterOf(
    (method) => node(method),
    (method) => node(method),
  );
  const locking = lock(client, NAME, { timeoutMs: Infinity });
  expect(await after(6000, locking)).toBe("pending");
  node = only("leaseGrant", "leaseRevoke", "lock", "range");
  expect(await after(2000, locking)).toMatchObject({ value: { lost: { aborted: false } } });
  expect(await after(60_000, locking)).toMatchObject({ value: { lost: { aborted: true } } });
  expect(answered).toEqual(["leaseGrant 1", "leaseRevoke 1", "leaseGrant 2", "lock 2", "range 2"]);
});

test.each([2000, 8000])(
  "a timeout or an abort after %i ms of an outage ends a wait within a second",
  async (timeoutMs) => {
    const { client } = clusterOf(only("leaseGrant"), only());
    const aborting = new AbortController();
    setTimeout(() => aborting.abort(), timeoutMs);
    const waits = [{ timeoutMs }, { signal: aborting.signal }].map((end) =>
      lock(client, NAME, end),
    );
    expect(await after(timeoutMs + 1000, Promise.all(waits))).toMatchObject([
      { outcome: "unknown", code: "deadline exceeded" },
      { outcome: "unknown", code: "canceled" },
    ]);
  },
);

test("a wait that the client's signal aborts revokes its lease, although the next node is paused", async () => {
  const { endpoints } = clusterOf(only("leaseGrant", "leaseRevoke"), only());
  const aborting = new AbortController();
  setTimeout(() => aborting.abort(), 500);
  const locking = lock(createRaftClient({ endpoints, signal: aborting.signal }), NAME);
  expect(await after(1500, locking)).toMatchObject({ outcome: "failed", code: "canceled" });
});

test.each([
  ["leaves a paused node with a new lease", only("leaseGrant"), ["leaseRevoke 1", "lock 2"]],
  ["stays at a node that renews its lease", only("leaseGrant", "renew"), []],
])("a waiter %s, after other calls have failed over", async (_, first, expected) => {
  const { client, answered } = clusterOf(first, () => 100);
  void lock(client, NAME);
  void client.range({ key: NAME });
  await vi.advanceTimersByTimeAsync(6000);
  expect(answered.filter((call) => /lock|Revoke/.test(call))).toEqual(expected);
});

test("a wait for a lock ends after 10 seconds by default", async () => {
  const { client } = clusterOf(only("leaseGrant", "renew", "leaseRevoke"));
  const locking = lock(client, NAME);
  // The revocation of the lease takes another 100 ms.
  expect(await after(10_099, locking)).toBe("pending");
  expect(await after(1, locking)).toMatchObject({ outcome: "failed", code: "deadline exceeded" });
});

test.each([
  [false, 999, "stays"],
  [false, 1001, "leaves"],
  [true, 9999, "stays"],
  [true, 10_001, "leaves"],
])(
  "if its connection is busy: %s, a waiter whose probe takes %i ms %s",
  async (isBusy, probeMs, expected) => {
    const suspect = (method: string): number =>
      method === "renew" ? probeMs : only("leaseGrant")(method);
    const { endpoints, answered } = clusterOf(suspect, () => 100);
    const channel = { isBusy, pinHeaders: {}, replace() {}, onAbandoned: () => () => {} };
    const first: ManagedEndpoint = { ...endpoints[0]!, readyChannel: async () => channel };
    const client = createRaftClient({ endpoints: [first, endpoints[1]!] });
    void lock(client, NAME, { timeoutMs: Infinity });
    void client.range({ key: NAME });
    await vi.advanceTimersByTimeAsync(30_000);
    expect(answered.includes("lock 2") ? "leaves" : "stays").toBe(expected);
  },
);
