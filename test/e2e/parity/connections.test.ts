/**
 * Tests the client library over real sockets, with an unresponsive connection and with very many
 * watches and calls.
 */
import { setMaxListeners } from "node:events";
import { connect as connectSocket, createServer, type Socket } from "node:net";
import { Server } from "@grpc/grpc-js";
import { watch } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { Watch, type WatchRequest } from "@raftarium/protocol/etcd";
import { addService } from "@raftarium/grpc";
import { bindGrpcServer, listenOnLoopback, servePuts } from "@raftarium/grpc/testing/servers";
import { SERVER_OPTIONS } from "@raftarium/transport";
import { expect, onTestFinished, test, vi } from "vitest";

const key = Uint8Array.of(1);

/**
 * Starts a mock node whose history has one event at each revision up to `newest`, and returns its
 * address.
 */
async function serve(newest: number): Promise<string> {
  const server = new Server(SERVER_OPTIONS);
  addService(server, Watch, {
    watch(call) {
      call.on("error", () => undefined);
      call.on("data", ({ requestUnion: { value } }: WatchRequest) => {
        const from = (value as { startRevision: bigint }).startRevision;
        for (let revision = from; revision <= newest; revision += 1n) {
          call.write({ events: [{ kv: { key, modRevision: revision } }] });
        }
      });
    },
  });
  onTestFinished(() => server.forceShutdown());
  return bindGrpcServer(server);
}

/**
 * Starts a TCP proxy that forwards data until `blackhole` is called. The sockets then stay open, so
 * neither side detects the failure.
 */
async function startProxy(address: string) {
  const sockets: Socket[] = [];
  const server = createServer((downstream) => {
    const upstream = connectSocket(Number(address.split(":")[1]), "127.0.0.1");
    for (const socket of [downstream, upstream]) sockets.push(socket.on("error", () => undefined));
    downstream.pipe(upstream);
    upstream.pipe(downstream);
  });
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    address: `127.0.0.1:${await listenOnLoopback(server)}`,
    blackhole: () => sockets.forEach((socket) => socket.unpipe().pause()),
  };
}

test("a watch resumes on another node when its connection stops responding without closing", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const proxy = await startProxy(await serve(2));
  const { client, close } = connectNodes([proxy.address, await serve(3)]);
  onTestFinished(close);
  const changes = watch(client, { key, fromRevision: 1n });
  const next = async (): Promise<bigint> => (await changes.next()).value!.revision;
  expect([await next(), await next()]).toEqual([1n, 2n]);
  proxy.blackhole();
  const third = next();
  const onEvent = vi.fn();
  void third.then(onEvent);
  for (let seconds = 0; seconds < 60 && onEvent.mock.calls.length === 0; seconds += 1) {
    await vi.advanceTimersByTimeAsync(1000);
    await new Promise<void>((resolve) => void setImmediate(resolve));
  }
  expect(onEvent).toHaveBeenCalledOnce();
  expect(await third).toBe(3n);
});

test("a client can open more than a thousand watches", async () => {
  const { client, close } = connectNodes([await serve(1)]);
  onTestFinished(close);
  const abortController = new AbortController();
  onTestFinished(() => abortController.abort());
  setMaxListeners(0, abortController.signal);
  const watches = Array.from({ length: 1100 }, () =>
    watch(client, { key, fromRevision: 1n, signal: abortController.signal }).next(),
  );
  expect(await Promise.all(watches)).toHaveLength(1100);
});

test.each([
  [200, 100_000],
  [6000, 1],
])("%i concurrent puts of %i bytes all succeed", async (length, valueBytes) => {
  const limits = { messageBytesMax: 2 ** 20, budgetBytes: 2 ** 23 };
  const { address } = await servePuts((_call, done) => done(null, {}), SERVER_OPTIONS, limits);
  const { client, close } = connectNodes([address], { timeoutMs: 120_000 });
  onTestFinished(close);
  const value = new Uint8Array(valueBytes);
  const results = await Promise.all(Array.from({ length }, () => client.put({ key, value })));
  expect(results.find(({ outcome }) => outcome !== "ok")).toBeUndefined();
});
