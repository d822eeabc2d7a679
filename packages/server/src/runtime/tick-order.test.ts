/** Tests the order of ticks and I/O on the event loop of Node.js. */
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { createConnection, createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { TickSource } from "@raftarium/services";
import { NODE_LOOP } from "@raftarium/system/event-loop";

test("after an event loop stall, pending socket data is read before ticks are reported", async () => {
  const events: string[] = [];
  const server = createServer((socket) => socket.on("data", () => events.push("received")));
  const socket = createConnection(await listenOnLoopback(server), "127.0.0.1");
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const send = (): Promise<void> =>
    new Promise((resolve) => void socket.write("x", () => resolve()));
  await send();
  await expect.poll(() => events).toEqual(["received"]);
  const ticks = new TickSource({
    loop: NODE_LOOP,
    tickMs: 10,
    onTick: (count) => events.push(`${count} ticks`),
    onElapsed: () => events.push("too early"),
    ticksUntilDue: () => 1,
    onTickUs() {},
  });
  onTestFinished(() => ticks.stop());
  socket.write("x");
  ticks.set(1, false);
  // Block the event loop until several ticks are overdue.
  for (const begin = performance.now(); performance.now() - begin < 100;);
  ticks.catchUp();
  await expect.poll(() => events.length).toBeGreaterThan(2);
  expect(events.slice(0, 3)).toEqual(["received", "received", "3 ticks"]);
});
