/** Tests how a paced connection ends. */
import { EventEmitter, once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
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
