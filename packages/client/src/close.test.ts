/** Tests what `close()` ends, and what still works afterward. */
import { once } from "node:events";
import { createServer as createHttp1Server } from "node:http";
import { createServer } from "node:http2";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import {
  Code,
  ConnectError,
  createRouterTransport,
  type HandlerContext,
} from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Election } from "@raftarium/protocol/election";
import { Auth, KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { expect, onTestFinished, test, vi } from "vitest";
import { createClient, type RaftClient } from "./client.ts";
import { connectNodes, connectPlayground, type ConnectOptions } from "./connect.ts";
import { holdLease, lock } from "./lease.ts";
import { withKind } from "./method-kinds.ts";
import { NodeConnection } from "./node-connection.ts";
import { watch } from "./watch.ts";

const key = Uint8Array.of(1);

/** Connects to a node that grants and revokes leases, and leaves reads, locks and watches waiting. */
async function connect(options: ConnectOptions = {}, isPlayground = false) {
  const received: string[] = [];
  const node = { revokeError: null as ConnectError | null };
  const wait = (_request: unknown, { method }: HandlerContext): Promise<never> =>
    new Promise(() => void received.push(method.name));
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(KV, { range: wait, put: wait });
      service(Lock, { lock: wait });
      service(Election, { campaign: wait });
      service(Auth, { authenticate: () => (received.push("Authenticate"), { token: "token" }) });
      service(Watch, {
        async *watch(requests, context) {
          yield { created: true };
          await wait(requests, context);
        },
      });
      service(Lease, {
        leaseGrant: () => ({ ID: 1n, TTL: 3000n }),
        leaseRevoke() {
          received.push("LeaseRevoke");
          if (node.revokeError !== null) throw node.revokeError;
          return {};
        },
      });
    },
  });
  const server = isPlayground ? createHttp1Server(handler) : createServer(handler);
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const connection = isPlayground
    ? connectPlayground(`http://${address}`, { timeoutMs: Infinity, ...options })
    : connectNodes([address], { timeoutMs: Infinity, ...options });
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  return { ...connection, received, node, server };
}

const user = { name: "ann", password: "secret" };
const revoke = (client: RaftClient) =>
  client.call(Lease.method.leaseRevoke, {}, withKind("repeatable", {}));

test("close() ends watches, leases, waits and retries, and revokes nothing", async () => {
  const { client, close, received } = await connect();
  const held = await holdLease(client);
  const unstarted = watch(client, { key });
  const pending = [
    watch(client, { key }).next(),
    lock(client, key, { timeoutMs: Infinity }),
    client.range({ key }),
  ];
  await expect.poll(() => received.length).toBe(3);
  close();
  expect(held).toMatchObject({ value: { lost: { reason: { message: "the client was closed" } } } });
  expect(await Promise.all([unstarted.next(), ...pending])).toMatchObject([
    { done: true },
    { done: true },
    { outcome: "unknown", code: "canceled" },
    { outcome: "failed", code: "canceled" },
  ]);
  expect(received.toSorted()).toEqual(["Lock", "Range", "Watch"]);
});

test("a client works after close(), until the next close()", async () => {
  const { client, close } = await connect();
  close();
  const held = await holdLease(client);
  if (held.outcome !== "ok") throw new Error(held.message);
  expect(held.value.lost.aborted).toBe(false);
  close();
  expect(held.value.lost.aborted).toBe(true);
  expect(await held.value.revoke()).toMatchObject({ outcome: "ok" });
});

test("a read, a stream and an aborted write that start just before close() send nothing", async () => {
  const { client, close } = await connect();
  await holdLease(client);
  const request = vi.spyOn(NodeConnection.prototype, "request");
  onTestFinished(() => request.mockRestore());
  const { signal } = new AbortController();
  const stream = client.streams(0)(Watch.method.watch, signal, async function* () {});
  const controller = new AbortController();
  const pending = [
    client.range({ key }),
    client.put({ key }, { signal: controller.signal }),
    stream.catch((error: unknown) => error),
  ];
  close();
  controller.abort();
  expect(await Promise.all(pending)).toMatchObject([
    { outcome: "failed", code: "canceled" },
    { outcome: "failed", code: "canceled" },
    { code: Code.Canceled },
  ]);
  expect(request).not.toHaveBeenCalled();
});

test.each([
  ["a node", false, "failed"],
  // This client has already passed the request to its transport.
  ["a playground", true, "unknown"],
])(
  "close() ends a Lock and a Campaign call that have just started at %s",
  async (_, isPlayground, outcome) => {
    const { client, close } = await connect({ timeoutMs: 10_000 }, isPlayground);
    await revoke(client);
    const pending = [client.call(Lock.method.lock, {}), client.call(Election.method.campaign, {})];
    close();
    const canceled = { outcome, code: "canceled" };
    expect(await Promise.all(pending)).toMatchObject([canceled, canceled]);
  },
);

test.each([
  ["a node", {}, false],
  ["a node with auth", { user }, false],
  ["a playground", {}, true],
])("a write that starts just before close() reaches %s", async (_, options, isPlayground) => {
  const { client, close } = await connect(options, isPlayground);
  await revoke(client);
  const revoked = revoke(client);
  // The program may await something that is already settled in between.
  await Promise.resolve();
  close();
  expect(await revoked).toMatchObject({ outcome: "ok", attempts: 1 });
});

test("a write that starts just before close() is sent although its connection was idle", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { client, close } = await connect();
  await revoke(client);
  vi.advanceTimersByTime(10_000);
  const revoked = revoke(client);
  close();
  expect(await revoked).toMatchObject({ outcome: "ok", attempts: 1 });
});

test("the handshake that such a write begins at a silent node ends with the write", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const { client, close, server } = await connect({ timeoutMs: 500 });
  await revoke(client);
  vi.advanceTimersByTime(10_000);
  server.removeAllListeners("connection");
  const revoked = revoke(client);
  close();
  const [socket] = (await once(server, "connection")) as [Socket];
  const ended = once(socket.resume(), "end");
  vi.advanceTimersByTime(500);
  expect(await revoked).toMatchObject({ outcome: "failed" });
  await ended;
  socket.destroy();
});

test.each([
  [
    "is not retried",
    new ConnectError("etcdserver: no leader", Code.Unavailable, { [OUTCOME_HEADER]: "failed" }),
  ],
  [
    "does not log in again",
    new ConnectError("etcdserver: invalid auth token", Code.Unauthenticated),
  ],
])("a write that starts just before close() %s", async (_, error) => {
  const { client, close, received, node } = await connect({ user, timeoutMs: 10_000 });
  await revoke(client);
  [received.length, node.revokeError] = [0, error];
  const revoked = revoke(client);
  close();
  expect(await revoked).toMatchObject({ outcome: "failed", attempts: 1 });
  expect(received).toEqual(["LeaseRevoke"]);
});

test("a write without a token does not log in after close()", async () => {
  const { client, close, received } = await connect({ user }, true);
  const revoked = revoke(client);
  close();
  expect(await revoked).toMatchObject({ outcome: "failed", code: "canceled" });
  expect(received).toEqual([]);
});

test.each([false, true])(
  "a second close() ends the attempt that the first one spared (playground: %s)",
  async (isPlayground) => {
    const { client, close, received } = await connect({}, isPlayground);
    await revoke(client);
    const put = client.put({ key });
    close();
    await expect.poll(() => received).toContain("Put");
    close();
    expect(await put).toMatchObject({ outcome: "unknown", code: "canceled" });
  },
);

test("close() during the search for the leader prevents a leadership transfer", async () => {
  const moveLeader = vi.fn(() => ({}));
  const transport = createRouterTransport(({ service }) => {
    service(Maintenance, { status: () => ({ leader: 1n, header: { memberId: 1n } }), moveLeader });
  });
  let lifetime = new AbortController();
  async function closeLater(): Promise<void> {
    await setImmediate();
    lifetime.abort();
    lifetime = new AbortController();
  }
  const endpoints = [
    { name: "a", transport },
    { name: "b", transport, ready: closeLater },
  ];
  const client = createClient({ endpoints }, () => lifetime.signal);
  expect(await client.moveLeader(2n)).toMatchObject({ outcome: "failed", code: "canceled" });
  expect(moveLeader).not.toHaveBeenCalled();
});
