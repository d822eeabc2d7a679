/** Tests that each built-in time limit of a call ends a stuck one, and spares a slow or a quiet one. */
import { once } from "node:events";
import { createServer, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Watch } from "@raftarium/protocol/etcd";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import type { Endpoint } from "./calls.ts";
import { createRaftClient } from "./client.ts";
import { NodeConnection } from "./node-connection.ts";
import { createClusterTimeout } from "./timeout.ts";
import { watch } from "./watch.ts";

const key = "k";

beforeEach(() => {
  vi.useFakeTimers({
    toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"],
  });
});
afterEach(() => void vi.useRealTimers());

const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Creates a node whose handshake ends after `readyMs`. Its watches report its id as a revision. */
function createNode(id: number, readyMs: number, putMs = 0): Endpoint {
  const transport = createRouterTransport(({ rpc }) => {
    rpc(KV.method.put, () => delay(putMs).then(() => ({})));
    rpc(Watch.method.watch, async function* () {
      yield { events: [{ kv: { modRevision: BigInt(id) } }] };
    });
  });
  async function ready(timeoutMs: number): Promise<void> {
    await delay(Math.min(timeoutMs, readyMs));
    if (readyMs > timeoutMs)
      throw new ConnectError("no response", Code.Unavailable, { [OUTCOME_HEADER]: "failed" });
  }
  return { name: `node ${id}`, transport, ready };
}

test.each([
  [9999, {}, "ok"],
  [10_001, {}, "unknown"],
  [59_000, { timeoutMs: 60_000 }, "ok"],
])("a write that takes %i ms with the options %j is %s", async (putMs, options, outcome) => {
  const put = createRaftClient({ endpoints: [createNode(1, 0, putMs)] }).put({ key }, options);
  await vi.advanceTimersByTimeAsync(60_000);
  expect(await put).toMatchObject({ outcome });
});

test.each([
  [[1000, 0], 1],
  [[1001, 0], 2],
  [[9000], 1],
])("if handshakes take %j ms, a write goes to node %i", async (readyMs, id) => {
  const endpoints = readyMs.map((ms, at) => createNode(at + 1, ms));
  const put = createRaftClient({ endpoints }).put({ key });
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await put).toMatchObject({ outcome: "ok", endpoint: `node ${id}` });
});

test.each([
  [[5000, 0], 1],
  [[5001, 0], 2],
  [[59_000], 1],
])("if handshakes take %j ms, a watch goes to node %i", async (readyMs, id) => {
  const endpoints = readyMs.map((ms, at) => createNode(at + 1, ms));
  const changes = watch(createRaftClient({ endpoints }), { key });
  const first = changes.next();
  await vi.advanceTimersByTimeAsync(60_000);
  expect((await first).value).toMatchObject({ revision: BigInt(id) });
  await changes.return();
});

test("a quiet watch keeps its connection for as long as the node acknowledges pings", async () => {
  const server = createServer();
  const url = `http://127.0.0.1:${await listenOnLoopback(server)}`;
  const connection = new NodeConnection(url, { silenceMs: 10_000, isOnlyAddress: true });
  onTestFinished(() => void [connection.close(), server.close()]);
  const accepted = once(server, "stream");
  const stream = await connection.request("POST", "/etcdserverpb.Watch/Watch", {}, {});
  stream.on("error", () => {});
  const [far] = (await accepted) as [ServerHttp2Stream];
  const session = far.on("error", () => {}).session as ServerHttp2Session;
  const channel = connection.currentChannel;
  for (let round = 0; round < 3; round += 1) {
    vi.advanceTimersByTime(10_000);
    await once(session, "ping");
    await connection.ready(Infinity);
  }
  expect(connection.currentChannel).toBe(channel);
  expect(stream.destroyed).toBe(false);
});

test("a cluster timeout does not run while time is frozen, or after its end", () => {
  let isFrozen = true;
  const timeout = createClusterTimeout(1000, () => isFrozen);
  const ended = createClusterTimeout(1000, () => isFrozen);
  ended.end();
  vi.advanceTimersByTime(60_000);
  isFrozen = false;
  vi.advanceTimersByTime(999);
  expect(timeout.signal.aborted).toBe(false);
  vi.advanceTimersByTime(1);
  expect([timeout.signal.aborted, ended.signal.aborted]).toEqual([true, false]);
});

test("a cluster timeout follows a change of speed", () => {
  let speed = 1;
  const timeout = createClusterTimeout(
    1000,
    () => false,
    () => speed,
  );
  vi.advanceTimersByTime(500);
  speed = 0.125;
  vi.advanceTimersByTime(3750);
  expect(timeout.signal.aborted).toBe(false);
  vi.advanceTimersByTime(250);
  expect(timeout.signal.aborted).toBe(true);
});
