/** Tests that the instruments forward the backpressure of a client that stops reading. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, createServer, type Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import { Server } from "@grpc/grpc-js";
import { FastPath, addHandlers, createAdmission, createHttp2Injector } from "@raftarium/grpc";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import type { Observation } from "@raftarium/observer";
import { Maintenance } from "@raftarium/protocol/etcd";
import { ObserverService } from "@raftarium/protocol/observer";
import type { ServerStreamCall } from "@raftarium/protocol/rpc";
import { expect, onTestFinished, test, vi } from "vitest";
import type { ObservationSink } from "./attach/observation-hub.ts";
import { observerService } from "./attach/observer-service.ts";
import { ClientGate } from "./client-gate/gate.ts";
import { GatedSocket } from "./client-gate/gated-socket.ts";

const MIB = 2 ** 20;

/** Sends an empty request through the gate, and does not read the responses. */
async function openUnread(server: Server, path: string, gate = new ClientGate(() => {})) {
  const inject = createHttp2Injector(server);
  const listener = createServer((socket) => inject(gate.accept(socket)));
  const session = connectHttp2(`http://127.0.0.1:${await listenOnLoopback(listener)}`);
  onTestFinished(() => {
    session.destroy();
    server.forceShutdown();
    listener.close();
  });
  const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
  const stream = session.request(headers).end(new Uint8Array(5));
  await once(session, "connect");
  const roundTrip = () => new Promise((resolve) => session.ping(resolve));
  return { stream, roundTrip };
}

test("the observer's stream tells the hub when its client stops reading, and when it has caught up", async () => {
  const ready = vi.fn();
  const subscribe = vi.fn((_sink: ObservationSink) => ({ ready, close() {} }));
  const server = new Server({ "grpc.enable_channelz": 0 });
  addHandlers(
    server,
    ObserverService,
    observerService({ subscribe } as never, {} as never, {} as never),
  );
  const { stream, roundTrip } = await openUnread(server, `/${ObserverService.typeName}/Observe`);
  await expect.poll(() => subscribe).toHaveBeenCalled();
  const [sink] = subscribe.mock.lastCall!;
  const body = {
    kind: "watcher-notified",
    client: { address: "", agent: "" },
    count: 1,
    description: "x".repeat(MIB / 8),
  } as const;
  const observation: Observation = { nodeId: 1, incarnation: 1, sequence: 1, timeUs: 1, body };
  for (let count = 0; sink.write([observation]); count += 1) {
    expect(count).toBeLessThan(30);
    await roundTrip();
  }
  expect(ready).not.toHaveBeenCalled();
  stream.resume();
  await expect.poll(() => ready).toHaveBeenCalled();
});

test("a handler behind the client gate learns that a response is sent only once the client has read it", async () => {
  const server = new Server({ "grpc.enable_channelz": 0 });
  const [gate, onSent] = [new ClientGate(() => {}), vi.fn()];
  await gate.configure([]);
  const unused = vi.fn();
  const handlers = gate.wrap(Maintenance, {
    ...Object.fromEntries(Maintenance.methods.map(({ localName }) => [localName, unused])),
    snapshot: (call: ServerStreamCall<unknown, object>) =>
      call.write({ blob: new Uint8Array(MIB) }, onSent),
  } as never);
  new FastPath(server, createAdmission({ messageBytesMax: MIB })).add(Maintenance, handlers);
  const { stream, roundTrip } = await openUnread(server, `/${Maintenance.typeName}/Snapshot`, gate);
  await expect.poll(() => stream.readableLength).toBeGreaterThan(0);
  await roundTrip();
  expect(onSent).not.toHaveBeenCalled();
  stream.resume();
  await expect.poll(() => onSent).toHaveBeenCalled();
});

test.each(["both", "requests"] as const)(
  "a gated socket with the flow %s completes a large write only once the client has read it",
  async (flow) => {
    const listener = createServer();
    const client = connect(await listenOnLoopback(listener), "127.0.0.1");
    const [socket] = (await once(listener, "connection")) as [Socket];
    onTestFinished(() => {
      client.destroy();
      listener.close();
    });
    const [gated, onWritten] = [new GatedSocket(socket, socket), vi.fn()];
    gated.setFlow(flow);
    // This exceeds the kernel's buffers.
    gated.write(Buffer.alloc(64 * MIB), onWritten);
    await setImmediate();
    expect(onWritten).not.toHaveBeenCalled();
    gated.setFlow("both");
    client.resume();
    await expect.poll(() => onWritten).toHaveBeenCalled();
  },
);
