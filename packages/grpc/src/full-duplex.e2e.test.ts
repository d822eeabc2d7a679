/** Tests the stream that replaces a socket under older versions of Node.js. */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { fullDuplex } from "./full-duplex.ts";
import { listenOnLoopback } from "./testing/servers.ts";

test("a write completes although the peer does not read, and the peer's data still arrives", async () => {
  const server = createServer((peer) => {
    peer.on("error", () => undefined).write("ack");
    onTestFinished(() => void peer.destroy());
  });
  onTestFinished(() => void server.close());
  const socket = connect(await listenOnLoopback(server), "127.0.0.1");
  const stream = fullDuplex(socket, "24.21.0");
  await new Promise((resolve) => stream.write(Buffer.alloc(16 * 1024 * 1024), resolve));
  expect(String(await once(stream, "data"))).toBe("ack");
  stream.destroy();
  expect(socket.destroyed).toBe(true);
});
