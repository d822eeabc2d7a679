/** Tests what `close()` ends, and what still works afterward. */
import { createServer } from "node:http2";
import { setImmediate } from "node:timers/promises";
import { Code, createRouterTransport, type HandlerContext } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Lease, Maintenance, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { expect, onTestFinished, test, vi } from "vitest";
import { createClient } from "./client.ts";
import { connectNodes } from "./connect.ts";
import { holdLease, lock } from "./lease.ts";
import { NodeConnection } from "./node-connection.ts";
import { watch } from "./watch.ts";

const key = Uint8Array.of(1);

/** Connects to a node that grants and revokes leases, and leaves reads, locks and watches waiting. */
async function connect() {
  const received: string[] = [];
  const wait = (_request: unknown, { method }: HandlerContext): Promise<never> =>
    new Promise(() => void received.push(method.name));
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(KV, { range: wait });
      service(Lock, { lock: wait });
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
          return {};
        },
      });
    },
  });
  const server = createServer(handler);
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const connection = connectNodes([address], { timeoutMs: Infinity });
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  return { ...connection, received };
}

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

test("calls that start just before close() send nothing", async () => {
  const { client, close } = await connect();
  await holdLease(client);
  const request = vi.spyOn(NodeConnection.prototype, "request");
  onTestFinished(() => request.mockRestore());
  const { signal } = new AbortController();
  const stream = client.streams(0)(Watch.method.watch, signal, async function* () {});
  const pending = [client.put({ key }), stream.catch((error: unknown) => error)];
  close();
  expect(await Promise.all(pending)).toMatchObject([
    { outcome: "failed", code: "canceled" },
    { code: Code.Canceled },
  ]);
  expect(request).not.toHaveBeenCalled();
});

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
