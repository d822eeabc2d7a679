/** Tests when a watch leaves a node that has stopped responding, and what stays there. */
import { once } from "node:events";
import { createServer as createHttp2Server } from "node:http2";
import { connect, createServer, type Socket } from "node:net";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { Auth, KV, Watch } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectNodes, type ConnectOptions } from "./connect.ts";
import { watch } from "./watch.ts";

const key = "k";
/** This is long enough for a watch to move, and too short for its connection to time out. */
const SILENCE_MS = 12_000;

/** Serves a node whose watches report `revision`, behind a proxy that can hold its traffic. */
async function serveNode(revision: bigint) {
  const node = createHttp2Server(
    connectNodeAdapter({
      routes({ service }) {
        service(Auth, { authenticate: () => ({ token: "token" }) });
        service(KV, { put: () => ({}) });
        service(Watch, {
          async *watch(_requests, { signal }) {
            yield { events: [{ kv: { modRevision: revision } }] };
            await once(signal, "abort");
          },
        });
      },
    }),
  );
  const port = await listenOnLoopback(node);
  const links: [near: Socket, far: Socket][] = [];
  let heldCount = 0;
  const proxy = createServer((near) => {
    const far = connect(port, "127.0.0.1").on("error", () => {});
    if (links.push([near.on("error", () => {}), far]) > heldCount) near.pipe(far);
    far.pipe(near);
  });
  onTestFinished(() => {
    for (const server of [node, proxy]) server.close();
    for (const socket of links.flat()) socket.destroy();
  });
  return {
    address: `127.0.0.1:${await listenOnLoopback(proxy)}`,
    /** Holds the requests of the existing connections. */
    pause() {
      heldCount = links.length;
      for (const [near] of links) near.unpipe();
    },
    resume: () => links.slice(0, heldCount).forEach(([near, far]) => near.pipe(far)),
    hasHeldBytes: () => links[0]![0].readableLength > 0,
  };
}

function connectWithFakeTimers(addresses: readonly string[], options: ConnectOptions = {}) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { client, close } = connectNodes(addresses, { timeoutMs: 60_000, ...options });
  onTestFinished(() => {
    close();
    vi.useRealTimers();
  });
  return client;
}

/** Lets the delay before a retry pass. */
const onRetry = (): void => void setImmediate(() => vi.advanceTimersByTime(200));

test("a watch leaves a silent node before its connection times out, and a write stays", async () => {
  const [first, second] = [await serveNode(1n), await serveNode(2n)];
  const client = connectWithFakeTimers([first.address, second.address]);
  const changes = watch(client, { key, onRetry });
  await changes.next();
  first.pause();
  const write = client.put({ key });
  await expect.poll(first.hasHeldBytes).toBe(true);
  vi.advanceTimersByTime(SILENCE_MS);
  expect((await changes.next()).value).toMatchObject({ revision: 2n });
  first.resume();
  expect(await write).toMatchObject({ outcome: "ok", endpoint: first.address, attempts: 1 });
});

test("a watch's login leaves a silent node", async () => {
  const [first, second] = [await serveNode(1n), await serveNode(2n)];
  const user = { name: "ann", password: "secret" };
  const client = connectWithFakeTimers([first.address, second.address], { user });
  await client.put({ key });
  first.pause();
  const change = watch(client, { key, onRetry }).next();
  await expect.poll(first.hasHeldBytes).toBe(true);
  vi.advanceTimersByTime(SILENCE_MS);
  expect((await change).value).toMatchObject({ revision: 2n });
});

test("with one address, a watch moves to a new connection", async () => {
  const node = await serveNode(1n);
  const changes = watch(connectWithFakeTimers([node.address]), { key, onRetry });
  await changes.next();
  node.pause();
  vi.advanceTimersByTime(SILENCE_MS);
  expect((await changes.next()).value).toMatchObject({ revision: 1n });
});

test("a watch stays until its connection times out if no other endpoint responds", async () => {
  const node = await serveNode(1n);
  const closing = createServer((socket) => socket.resume().end());
  onTestFinished(() => void closing.close());
  const other = `127.0.0.1:${await listenOnLoopback(closing)}`;
  const changes = watch(connectWithFakeTimers([node.address, other]), {
    key,
    onRetry({ message }) {
      throw new Error(message);
    },
  });
  await changes.next();
  node.pause();
  const next = changes.next();
  vi.advanceTimersByTime(SILENCE_MS);
  const [socket] = (await once(closing, "connection")) as [Socket];
  await once(socket, "close");
  vi.advanceTimersByTime(8000);
  await expect(next).rejects.toThrow("PING timed out");
});
