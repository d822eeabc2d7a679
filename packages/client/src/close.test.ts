/** Tests what `close()` ends, and what still works afterward. */
import { createServer } from "node:http2";
import type { HandlerContext } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { expect, onTestFinished, test } from "vitest";
import { connectNodes } from "./connect.ts";
import { holdLease, lock } from "./lease.ts";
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
