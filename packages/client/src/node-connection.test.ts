/** Tests `connectNodes` against nodes that are paused or that close their connections. */
import { once } from "node:events";
import { createServer as createHttp2Server, type ServerHttp2Session } from "node:http2";
import { connect, createServer, Socket } from "node:net";
import { listenOnLoopback, servePuts } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectNodes, type ConnectOptions } from "./connect.ts";
import { NodeConnection } from "./node-connection.ts";

const key = Uint8Array.of(1);

/** Accepts connections and never responds, as the kernel does for a paused process. */
async function pausedNode(): Promise<{
  address: string;
  sockets: Socket[];
  received: () => Buffer;
}> {
  const sockets: Socket[] = [];
  const chunks: Buffer[] = [];
  const server = createServer((socket) => {
    sockets.push(
      socket.on("error", () => undefined).on("data", (chunk: Buffer) => chunks.push(chunk)),
    );
  });
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    address: `127.0.0.1:${await listenOnLoopback(server)}`,
    sockets,
    received: () => Buffer.concat(chunks),
  };
}

function clientOf(addresses: readonly string[], options: ConnectOptions = {}) {
  const { client, close } = connectNodes(addresses, { timeoutMs: 60_000, ...options });
  onTestFinished(close);
  return client;
}

test("a write skips paused nodes without sending anything to them", async () => {
  const paused = await pausedNode();
  const { address } = await servePuts((_call, done) => done(null, {}));
  // The first endpoint stalls in the HTTP/2 handshake and the second in the TLS handshake. Neither
  // counts as a refused connection.
  const endpoints = [paused.address, `https://${paused.address}`, address];
  const value = Buffer.from("the value of the write");
  const result = await clientOf(endpoints, { connectMs: 1 }).put({ key, value });
  expect(result).toMatchObject({ outcome: "ok", endpoint: address });
  expect(paused.received().includes(value)).toBe(false);
});

test("a write fails definitely if the only node is paused", async () => {
  const { address } = await pausedNode();
  expect(await clientOf([address]).put({ key }, { timeoutMs: 100 })).toMatchObject({
    outcome: "failed",
    message: expect.stringContaining("does not respond") as string,
  });
});

test("a write fails definitely if it is aborted while it waits for a connection", async () => {
  const { address } = await pausedNode();
  const aborting = new AbortController();
  const result = clientOf([address]).put({ key }, { signal: aborting.signal });
  aborting.abort();
  expect(await result).toMatchObject({ outcome: "failed", code: "canceled" });
});

test("a stalled handshake is bypassed for a call that still waits after another has given up", async () => {
  const { address, sockets } = await pausedNode();
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const client = clientOf([address]);
  const [first, second] = [new AbortController(), new AbortController()];
  const puts = [first, second].map(({ signal }) => client.put({ key }, { signal }));
  await expect.poll(() => sockets).toHaveLength(1);
  first.abort();
  await puts[0];
  vi.advanceTimersByTime(1250);
  await expect.poll(() => sockets.length).toBeGreaterThan(1);
  second.abort();
  await puts[1];
});

test("a request right after a ping timeout does not cause an unhandled error", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const sessions: ServerHttp2Session[] = [];
  const server = createHttp2Server().on("session", (session) => sessions.push(session));
  server.on("stream", (stream) => stream.on("error", () => undefined));
  onTestFinished(() => {
    server.close();
    for (const session of sessions) session.destroy();
  });
  const client = clientOf([`127.0.0.1:${await listenOnLoopback(server)}`]);
  const first = client.put({ key });
  await once(server, "stream");

  // Fire both silence timers (send a ping, then time out) before the event loop can deliver the
  // ping's acknowledgment.
  vi.advanceTimersByTime(20_000);
  const aborting = new AbortController();
  const second = client.put({ key }, { signal: aborting.signal });
  expect(await first).toMatchObject({ outcome: "unknown", message: "PING timed out" });
  await once(server, "stream");
  aborting.abort();
  expect(await second).toMatchObject({ outcome: "unknown", code: "canceled" });
  expect(sessions).toHaveLength(2);
});

test("a connection that closes with many calls in flight prints no warning", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warn.mockRestore());
  const sockets: Socket[] = [];
  let streamCount = 0;
  const server = createHttp2Server().on("connection", (socket: Socket) => sockets.push(socket));
  server.on("stream", (stream) =>
    stream
      .on("error", () => undefined)
      .resume()
      .on("end", () => (streamCount += 1)),
  );
  onTestFinished(() => void server.close());
  const client = clientOf([`127.0.0.1:${await listenOnLoopback(server)}`]);
  const puts = Array.from({ length: 20 }, () => client.put({ key }));
  await expect.poll(() => streamCount).toBe(20);
  for (const socket of sockets) socket.destroy();
  for (const put of puts) expect(await put).toMatchObject({ outcome: "unknown" });
  expect(warn).not.toHaveBeenCalled();
});

test("close() destroys the socket of a node that fell silent after a GOAWAY", async () => {
  const settings = Buffer.from("000000040000000000", "hex");
  const goaway = Buffer.from("0000080700000000007fffffff00000000", "hex");
  const server = createServer({ allowHalfOpen: true }, (socket) => socket.write(settings));
  const accepted = once(server, "connection");
  const connection = new NodeConnection(`http://127.0.0.1:${await listenOnLoopback(server)}`);
  const dial = vi.spyOn(Socket.prototype, "connect");
  onTestFinished(() => dial.mockRestore());
  (await connection.request("POST", "/", {}, {})).on("error", () => {});
  const [far] = (await accepted) as [Socket];
  onTestFinished(() => void [far.destroy(), server.close()]);
  far.on("error", () => {}).write(goaway);
  await expect.poll(() => connection.isDraining).toBe(true);
  connection.close();
  expect((dial.mock.contexts[0] as Socket).destroyed).toBe(true);
});

test("on older versions of Node.js, a response that arrives in one read succeeds", async () => {
  const versions = vi
    .spyOn(process, "versions", "get")
    .mockReturnValue({ node: "22.0.0" } as never);
  onTestFinished(() => versions.mockRestore());
  const { address } = await servePuts((_call, done) => done(null, {}));
  // The proxy delivers what the node sends in batches.
  const proxy = createServer((near) => {
    const far = connect(Number(address.split(":")[1]), "127.0.0.1").on("error", () => {});
    const timer = setInterval(() => near.write((far.read() as Buffer | null) ?? ""), 20);
    near
      .on("error", () => {})
      .on("close", () => clearInterval(timer))
      .pipe(far);
  });
  onTestFinished(() => void proxy.close());
  const client = clientOf([`127.0.0.1:${await listenOnLoopback(proxy)}`]);
  for (let count = 0; count < 10; count += 1)
    expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
});
