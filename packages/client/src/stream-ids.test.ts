/** Tests that the client replaces a connection before its HTTP/2 stream ids run out. */
import { createServer, type ServerHttp2Session } from "node:http2";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { STREAM_ID_MAX } from "@raftarium/grpc/flow-control";
import { controlStreamIds, listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { connectNodes } from "./connect.ts";
import { lock } from "./lease.ts";
import { watch } from "./watch.ts";

const key = "k";

/** Starts a node that responds to watches and lock waiters only after `release`. */
async function start(endpointCount: number) {
  // A slow handshake must not cause a further connection.
  vi.useFakeTimers({ toFake: ["performance"] });
  const setNextStreamId = controlStreamIds();
  const released = Promise.withResolvers<object>();
  const waits: string[] = [];
  const wait = (name: string) => {
    waits.push(name);
    return released.promise;
  };
  const handler = connectNodeAdapter({
    routes({ service }) {
      service(KV, { put: () => ({}), range: () => ({ kvs: [{}] }) });
      service(Lease, { leaseGrant: () => ({ ID: 1n, TTL: 9000n }) });
      service(Lock, { lock: () => wait("lock") });
      service(Watch, {
        async *watch() {
          await wait("watch");
          yield { events: [{ kv: { modRevision: 1n } }] };
        },
      });
    },
  });
  const sessions: ServerHttp2Session[] = [];
  const server = createServer(handler).on("session", (each) => sessions.push(each));
  const address = `127.0.0.1:${await listenOnLoopback(server)}`;
  const endpoints = [address, `http://${address}`].slice(0, endpointCount);
  const { client, close } = connectNodes(endpoints, { timeoutMs: Infinity });
  onTestFinished(() => {
    close();
    server.close();
    vi.useRealTimers();
  });
  const put = async () =>
    expect(await client.put({ key })).toMatchObject({ outcome: "ok", attempts: 1 });
  await put();
  return { client, sessions, waits, put, setNextStreamId, release: () => released.resolve({}) };
}

describe.each([1, 2])("a connection that is short of stream ids (%i endpoints)", (count) => {
  test("calls move to a new connection, and the old one closes after its watch and its waiter", async () => {
    const { client, sessions, waits, put, setNextStreamId, release } = await start(count);
    const changes = watch(client, { key });
    const change = changes.next();
    const locked = lock(client, "job", { timeoutMs: Infinity });
    await expect.poll(() => waits.length).toBe(2);
    setNextStreamId(2 ** 31 - 21);
    for (let round = 0; round < 5; round += 1) await Promise.all(Array.from({ length: 5 }, put));
    expect(sessions.map(({ destroyed }) => destroyed)).toEqual([false, false]);

    release();
    expect(await change).toMatchObject({ done: false });
    await changes.return(undefined);
    expect(await locked).toMatchObject({ outcome: "ok" });
    expect(waits).toHaveLength(2);
    await expect.poll(() => sessions.map(({ destroyed }) => destroyed)).toEqual([true, false]);
  });

  test("a write stays behind a watch that the node has not yet created", async () => {
    const { client, sessions, waits, put, setNextStreamId, release } = await start(count);
    setNextStreamId(STREAM_ID_MAX + 1);
    const changes = watch(client, { key });
    const change = changes.next();
    await expect.poll(() => waits).toEqual(["watch"]);
    await put();
    expect(sessions).toHaveLength(1);
    release();
    await change;
    await changes.return(undefined);
    await put();
    expect(sessions).toHaveLength(2);
  });
});
