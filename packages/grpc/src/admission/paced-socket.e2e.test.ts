/** Tests how a paced connection writes and ends. */
import { EventEmitter, once } from "node:events";
import * as http2 from "node:http2";
import { connect, createServer, type AddressInfo } from "node:net";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { endWithTrailers, sendResponseHeaders } from "../http2-streams.ts";
import { createAdmission } from "./admission.ts";
import { AdmissionQueue, TURN_MS_MAX } from "./admission-queue.ts";
import { PacedSocket } from "./paced-socket.ts";

test("a request that waits for admission gets its response although the client has closed its side", async () => {
  let nowMs = 0;
  const events = new EventEmitter();
  const ended = once(events, "end");
  // The first turn is used up, and lasts until the end of the request has arrived.
  const queue = new AdmissionQueue({
    nowMs: () => nowMs,
    soon: (task) => void ended.then(() => setImmediate(task)),
    afterCallbacks: queueMicrotask,
  });
  queue.hasTime();
  nowMs = TURN_MS_MAX;
  const server = createServer((socket) => {
    const paced = new PacedSocket(socket, queue, "http1");
    paced.on("data", (bytes: Buffer) => paced.write(bytes));
    socket.on("end", () => events.emit("end"));
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
  expect(await text(client.end("request"))).toBe("request");
});

test("a response's message and trailers reach the socket in one write", async () => {
  const http2Server = http2.createServer();
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const client = http2.connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => client.destroy());
  const [socket] = (await once(server, "connection")) as [Duplex];
  http2Server.emit("connection", new PacedSocket(socket, createAdmission().queue, "http2"));
  const call = client.request({ ":method": "POST" }).end().resume();
  const [stream] = (await once(http2Server, "stream")) as [http2.ServerHttp2Stream];
  // The acknowledgment follows all frames of the handshake.
  await new Promise((resolve) => client.ping(resolve));
  const write = vi.spyOn(socket, "write");
  sendResponseHeaders(stream.resume());
  endWithTrailers(stream, null, Buffer.alloc(20));
  await once(call, "trailers");
  expect(write).toHaveBeenCalledTimes(1);
});

/** Returns a connection whose socket reports its first write, and never completes it. */
function stalledConnection() {
  const socket: Duplex = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer) => void socket.emit("written", chunk),
  });
  const paced = new PacedSocket(socket, createAdmission().queue, "http2");
  return { paced, written: once(socket, "written") };
}

test.each(["end", "destroy"] as const)("%s sends a write that is still held", async (close) => {
  const { paced, written } = stalledConnection();
  paced.write(Buffer.alloc(100, 1));
  paced[close]();
  expect(await written).toEqual([Buffer.alloc(100, 1)]);
});

test("a write without trailers is sent too, and the next one waits for a stalled socket", async () => {
  const { paced, written } = stalledConnection();
  paced.write(Buffer.alloc(100));
  await written;
  paced.write(Buffer.alloc(50));
  expect(paced.writableLength).toBe(50);
});
