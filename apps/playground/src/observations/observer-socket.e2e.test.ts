/** Tests the observer stream's WebSocket. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { ObserverService } from "@raftarium/protocol/observer";
import { nowUs } from "@raftarium/system/event-loop";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { ObservationStream } from "./observation-stream.ts";
import { createObserverSocket } from "./observer-socket.ts";

async function serve() {
  const merge = { windowUs: 0, waitUsMax: 0 };
  const stream = new ObservationStream({ nowUs, merge, backlogMax: 2 });
  const report = vi.fn();
  const observers = createObserverSocket(stream, report);
  const server = createServer().on("upgrade", (request, socket, head) => {
    observers.upgrade(request, socket, head);
  });
  onTestFinished(() => {
    observers.close();
    stream.close();
    server.close();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const url = `ws://127.0.0.1:${port}/${ObserverService.typeName}/Observe`;
  return { stream, report, server, url };
}

test("an encoding error is reported and ends only its stream", async () => {
  const { stream, report, url } = await serve();
  const socket = new WebSocket(url);
  await once(socket, "message");
  // The count is an integer on the wire.
  stream.emit(0, 1, { kind: "gap", droppedCount: NaN });
  await once(socket, "close");
  expect(report).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("NaN"));
  await once(new WebSocket(url), "message");
});

test("observations are not buffered for a socket that stops reading", async () => {
  const { stream, report, server, url } = await serve();
  const accepted = once(server, "connection");
  const socket = new WebSocket(url);
  onTestFinished(() => socket.terminate());
  await once(socket, "message");
  socket.pause();
  // Together, these exceed the kernel's buffers.
  const description = "x".repeat(2 ** 20);
  for (let count = 0; count < 20; count += 1) {
    stream.emit(1, 1, {
      kind: "watcher-notified",
      client: { address: "", agent: "" },
      count,
      description,
    });
    await stream.caughtUp();
  }
  const [connection] = (await accepted) as [Socket];
  expect(report).not.toHaveBeenCalled();
  expect(connection.writableLength).toBeLessThan(3 * description.length);
});
