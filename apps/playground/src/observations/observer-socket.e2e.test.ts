/** Tests the observer stream's WebSocket. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { ObserverService } from "@raftarium/protocol/observer";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import { nowUs } from "../base/clock.ts";
import { ObservationStream } from "./observation-stream.ts";
import { createObserverSocket } from "./observer-socket.ts";

test("an encoding error is reported and ends only its stream", async () => {
  const stream = new ObservationStream({ nowUs });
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

  const socket = new WebSocket(url);
  await once(socket, "message");
  // The count is an integer on the wire.
  stream.emit(0, 1, { kind: "gap", droppedCount: NaN });
  await once(socket, "close");
  expect(report).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("NaN"));
  await once(new WebSocket(url), "message");
});
