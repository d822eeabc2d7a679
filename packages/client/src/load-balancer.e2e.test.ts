/** Tests which connection a client uses when its only address leads to another node each time. */
import { once } from "node:events";
import { createServer as createHttp2Server } from "node:http2";
import { connect, createServer, type Socket } from "node:net";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { RenewalService } from "@raftarium/protocol/machine";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectNodes } from "./connect.ts";
import { holdLease, lock } from "./lease.ts";
import { watch } from "./watch.ts";

const key = "k";
const NO_LEADER = new ConnectError("no leader", Code.Unavailable, { [OUTCOME_HEADER]: "failed" });
const NEVER = new Promise<never>(() => {});

/** Runs before the response to a call such as "put 1", where 1 is the number of the connection. */
type OnCall = (call: string) => unknown;

function serveNode({ service }: ConnectRouter, id: number, onCall: OnCall): void {
  const answer = (method: string, response: object) => async () => {
    await onCall(`${method} ${id}`);
    return response;
  };
  const lease = { ID: 1n, TTL: 6n };
  service(KV, { put: answer("put", {}), range: answer("range", { kvs: [{}] }) });
  service(Lease, { leaseGrant: answer("grant", lease), leaseRevoke: answer("revoke", {}) });
  service(RenewalService, { renew: answer("renew", lease) });
  service(Lock, { lock: answer("lock", {}) });
  service(Watch, {
    async *watch(_requests, { signal }) {
      const value = new Uint8Array(Number((await onCall(`watch ${id}`)) ?? 0));
      yield { events: [{ kv: { modRevision: BigInt(id), value } }] };
      await once(signal, "abort");
    },
  });
}

async function startBalancer(
  onCall: OnCall = () => {},
  { silentIds = [] as number[], maxConcurrentStreams = 100, readAttemptMs = 60_000 } = {},
) {
  const calls: string[] = [];
  const sockets: Socket[] = [];
  const record: OnCall = (call) => {
    calls.push(call);
    return onCall(call);
  };
  const balancer = createServer((near) => {
    const id = sockets.push(near.on("error", () => {}));
    if (silentIds.includes(id)) return;
    const handler = connectNodeAdapter({
      routes: (router) => serveNode(router, id, record),
      acceptCompression: [],
    });
    const node = createHttp2Server({ settings: { maxConcurrentStreams } }, handler);
    void listenOnLoopback(node).then((port) => {
      const far = connect(port, "127.0.0.1").on("error", () => {});
      far.on("close", () => node.close());
      near
        .on("close", () => far.destroy())
        .pipe(far)
        .pipe(near);
    });
  });
  const address = `127.0.0.1:${await listenOnLoopback(balancer)}`;
  const { client, close } = connectNodes([address], {
    timeoutMs: 60_000,
    readAttemptMs,
    retryMs: 1,
  });
  onTestFinished(() => {
    close();
    balancer.close();
    for (const socket of sockets) socket.destroy();
  });
  const silence = (id: number) => sockets[id - 1]!.unpipe().pause();
  return { client, calls, sockets, balancer, silence };
}

/** Stops the clock of backoffs and stalled handshakes, so that a slow host opens no further connection. */
function stopClock(): void {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
}

test("a refused write moves to a new connection, and the old one closes after its last call", async () => {
  stopClock();
  const slow = Promise.withResolvers<void>();
  const { client, calls, sockets } = await startBalancer((call) =>
    call === "put 1" ? Promise.reject(NO_LEADER) : call === "range 1" && slow.promise,
  );
  const read = client.range({ key });
  expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
  slow.resolve();
  expect(await read).toMatchObject({ outcome: "ok" });
  expect(calls).toEqual(["range 1", "put 1", "put 2"]);
  await expect.poll(() => sockets[0]!.closed).toBe(true);
});

test("a read and a watch leave a silent node, and a sent write is not repeated", async () => {
  stopClock();
  const { client, calls, sockets, silence } = await startBalancer(() => {}, { readAttemptMs: 500 });
  const onRetry = vi.fn();
  const changes = watch(client, { key, onRetry });
  await changes.next();
  silence(1);
  const write = client.put({ key });
  expect(await client.range({ key })).toMatchObject({ outcome: "ok", attempts: 2 });
  await changes.next();
  expect(onRetry.mock.calls).toMatchObject([[{ message: "the node stopped responding" }]]);
  sockets[0]!.destroy();
  expect(await write).toMatchObject({ outcome: "unknown" });
  expect(calls.join()).not.toContain("put");
});

test("a second connection is opened beside a handshake that stalls", async () => {
  const { client } = await startBalancer(() => {}, { silentIds: [1] });
  expect(await client.put({ key })).toMatchObject({ outcome: "ok", attempts: 1 });
});

test("an unanswered renewal is also sent over a new connection", async () => {
  stopClock();
  const { client, calls } = await startBalancer((call) => call === "renew 1" && NEVER);
  await holdLease(client);
  await expect.poll(() => calls.slice(0, 3)).toEqual(["grant 1", "renew 1", "renew 2"]);
});

test("a waiter leaves a node that answers pings but cannot renew its lease", async () => {
  stopClock();
  const { client, calls } = await startBalancer((call) => /(lock|renew) 1/.test(call) && NEVER);
  const waiting = lock(client, key, { timeoutMs: 60_000 });
  // The second renewal over the old connection is the probe, whose deadline must pass.
  await expect.poll(() => calls.filter((call) => call === "renew 1").length).toBeGreaterThan(1);
  vi.advanceTimersByTime(1000);
  expect(await waiting).toMatchObject({ outcome: "ok" });
  expect(calls.filter((call) => call.startsWith("grant"))).toHaveLength(2);
});

test("a cluster without a quorum gets new connections only after a growing backoff", async () => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { client, sockets } = await startBalancer(() => Promise.reject(NO_LEADER));
  for (let elapsedMs = 0; elapsedMs < 20_000; elapsedMs += 250) {
    await client.put({ key }, { attemptsMax: 1 });
    vi.advanceTimersByTime(250);
  }
  // The replacements come after 0, 1, 3, 7, 11, 15 and 19 seconds.
  expect(sockets).toHaveLength(8);
});

test("calls return to the old connection if new ones are refused", async () => {
  const { client, balancer } = await startBalancer(
    (call) => call.startsWith("put") && Promise.reject(NO_LEADER),
  );
  await client.put({ key }, { attemptsMax: 1 });
  balancer.close();
  expect(await client.range({ key })).toMatchObject({ outcome: "ok" });
});

test("a wait that its caller ends keeps the connection", async () => {
  stopClock();
  const { client, calls } = await startBalancer((call) => call === "lock 1" && NEVER);
  const aborting = new AbortController();
  const waiting = lock(client, key, { signal: aborting.signal, timeoutMs: 60_000 });
  await expect.poll(() => calls).toContain("lock 1");
  vi.advanceTimersByTime(1000);
  aborting.abort();
  await waiting;
  expect(calls).toContain("revoke 1");
});

test.each([
  [100, ["watch 1", "put 1", "watch 1", "put 1"]],
  [200_000, ["watch 1", "put 2", "watch 1", "put 2"]],
])("after an event of %i bytes, the connections are used as %j", async (bytes, expected) => {
  stopClock();
  const { client, calls } = await startBalancer(() => bytes);
  for (let count = 0; count < 2; count += 1) {
    await watch(client, { key }).next();
    await client.put({ key });
  }
  expect(calls).toEqual(expected);
});

test("a write follows a watch that is being created on a busy connection, and a read does not", async () => {
  stopClock();
  const { client, calls } = await startBalancer(() => (calls.length === 1 ? 200_000 : 0));
  await watch(client, { key }).next();
  await client.put({ key });
  await Promise.all([watch(client, { key }).next(), client.put({ key }), client.range({ key })]);
  expect(calls.slice(2).toSorted()).toEqual(["put 1", "range 2", "watch 1"]);
});

test("watches and calls beyond a connection's stream limit use further connections", async () => {
  stopClock();
  const { client, calls } = await startBalancer(() => {}, { maxConcurrentStreams: 5 });
  await Promise.all(Array.from({ length: 10 }, () => watch(client, { key }).next()));
  await client.put({ key });
  expect(calls.at(-1)).toBe("put 3");
});
