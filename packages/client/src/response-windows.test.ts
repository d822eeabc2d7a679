/** Counts the bytes that a server may send to a client without waiting for it. */
import { createServer, type ServerHttp2Stream } from "node:http2";
import { createServer as createTcpServer, type Socket } from "node:net";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";
import { NodeConnection } from "./node-connection.ts";

const MIB = 1024 * 1024;
const CHUNK = Buffer.alloc(64 * 1024);

/** Observes the socket's backpressure, so that nothing queues before it. */
function flood(stream: ServerHttp2Stream, socket: Socket): void {
  if (stream.destroyed || stream.closed) return;
  if (socket.writableNeedDrain) socket.once("drain", () => flood(stream, socket));
  else stream.write(CHUNK, () => flood(stream, socket));
}

async function connectWithWatches(count: number, serveWatch: typeof flood) {
  const node = createServer({ maxSessionMemory: 1000 }).on(
    "stream",
    (stream: ServerHttp2Stream, headers) => {
      stream.on("error", () => undefined).respond();
      if (headers[":path"] !== "/window") return serveWatch(stream, accepted);
      const { remoteSettings, state } = stream.session!;
      stream.end(String(Math.min(remoteSettings.initialWindowSize!, state.remoteWindowSize!)));
    },
  );
  const server = createTcpServer((socket) => node.emit("connection", socket));
  let accepted: Socket;
  server.once("connection", (socket) => (accepted = socket.setMaxListeners(0)));
  const connection = new NodeConnection(`http://127.0.0.1:${await listenOnLoopback(server)}`);
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  const open = async (path: string) =>
    (await connection.request("POST", path, {}, {})).on("error", () => undefined);
  const watches = await Promise.all(
    Array.from({ length: count }, () => open("/etcdserverpb.Watch/Watch")),
  );
  const windowOfCall = async () => Number((await (await open("/window")).end().toArray()).join(""));
  return { watches, windowOfCall, sentBytes: () => accepted.bytesWritten };
}

test("a response may have 8 MiB in flight beside many quiet watches", async () => {
  const { windowOfCall } = await connectWithWatches(300, (stream) => stream.write("created"));
  expect(await windowOfCall()).toBe(8 * MIB);
});

test("unread watches share 16 MiB, block no call, and return their shares when they end", async () => {
  const { watches, windowOfCall, sentBytes } = await connectWithWatches(32, flood);
  const session = watches[0]!.session!;
  const ping = () => new Promise((resolve) => session.ping(resolve));
  const unreadBytes = () => watches.reduce((sum, watch) => sum + watch.readableLength, 0);
  for (let before = -1; before < unreadBytes();) {
    before = unreadBytes();
    for (let count = 0; count < 5; count += 1) await ping();
  }
  expect(sentBytes()).toBeGreaterThanOrEqual(16 * MIB);
  expect(sentBytes()).toBeLessThan(32 * MIB);
  expect(await windowOfCall()).toBeGreaterThan(0);
  for (const watch of watches) watch.destroy();
  await expect.poll(windowOfCall).toBe(8 * MIB);
});
