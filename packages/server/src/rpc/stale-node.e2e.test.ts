/** Tests what clients receive when a stale node ends their calls. */
import { once } from "node:events";
import { Client, Metadata, credentials, status as Status } from "@grpc/grpc-js";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream, callServerStream } from "@raftarium/grpc/testing/streams";
import { bytesOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { Auth, KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { expect, onTestFinished, test, vi } from "vitest";
import { ROOT_LOGIN, serveWithAuth, withToken } from "../testing/auth.ts";
import { rejectionOf, serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const STALE =
  "raftarium: node 1 is not keeping up with the cluster, probably because its disk is full; use another node";
const name = bytesOf("job");
const metadata = new Metadata();
metadata.set("hasleader", "true");

/** Returns a host whose request timeout is long until `shorten` is called. */
function createHost() {
  let timeoutMs = 3_600_000;
  return { requestTimeoutMs: () => timeoutMs, shorten: () => (timeoutMs = 1) };
}

function makeStale(node: ServedNode): void {
  node.onRead = () => undefined;
  node.api.pollFreshness = () => ({ state: "unknown", hasAdvanced: false, suspect: "full-disk" });
}

/** Waits until the node has checked its leader and its freshness `count` more times. */
async function awaitPolls(node: ServedNode, count: number): Promise<void> {
  const pollFreshness = node.api.pollFreshness.bind(node.api);
  const poll = vi.fn(() => pollFreshness());
  node.api.pollFreshness = poll;
  await expect.poll(() => poll.mock.calls.length).toBeGreaterThanOrEqual(count);
}

test("a stale node ends watches and waits, and keeps only the entries whose leases clients know", async () => {
  const host = createHost();
  await using node = await serveScriptedNode(1, host);
  const { client } = node;
  const queue = async () => {
    const range = { key: bytesOf("job/"), rangeEnd: bytesOf("job0"), serializable: true };
    return (await callUnary(client, KV.method.range, range)).kvs.map(({ lease }) => lease);
  };
  for (const ID of [1n, 2n, 3n])
    await callUnary(client, Lease.method.leaseGrant, { ID, TTL: 999n });
  await callUnary(client, Lock.method.lock, { name, lease: 1n });
  const waits: Promise<string>[] = [rejectionOf(callUnary(client, Lock.method.lock, { name }))];
  waits.push(rejectionOf(callUnary(client, Lock.method.lock, { name, lease: 2n })));
  const watch = callBidiStream(client, Watch.method.watch);
  const observe = callServerStream(client, Election.method.observe, { name });
  watch.write({ requestUnion: { case: "createRequest", value: { key: name } } });
  await Promise.all([once(watch, "data"), once(observe, "data")]);
  await expect.poll(queue).toHaveLength(3);
  const streamErrors = [once(watch, "error"), once(observe, "error")];

  makeStale(node);
  // This call is still in its first read when it ends.
  waits.push(rejectionOf(callUnary(client, Election.method.campaign, { name, lease: 3n })));
  await expect.poll(queue).toHaveLength(4);
  host.shorten();

  expect(new Set(await Promise.all(waits))).toEqual(new Set([`UNAVAILABLE, unknown: ${STALE}`]));
  for (const [error] of await Promise.all(streamErrors))
    expect(error).toMatchObject({ code: Status.UNAVAILABLE, details: STALE });
  await expect.poll(queue).toEqual([1n, 2n, 3n]);
});

test("a stale node ends a waiting login", async () => {
  const host = createHost();
  await using node = await serveWithAuth(host);
  makeStale(node);
  host.shorten();
  const login = callUnary(node.client, Auth.method.authenticate, ROOT_LOGIN);
  expect(await rejectionOf(login)).toBe(`UNAVAILABLE, failed: ${STALE}`);
});

test("a login with hasleader that waits for an election ends if none succeeds", async () => {
  const host = createHost();
  await using node = await serveWithAuth(host);
  node.leaderId = null;
  node.onRead = host.shorten;
  const login = callUnary(node.client, Auth.method.authenticate, ROOT_LOGIN, { metadata });
  expect(await rejectionOf(login)).toContain("UNAVAILABLE, failed: raftarium: cannot log in");
});

test("a stale node makes no read for finished or canceled logins, or for a keep-alive stream", async () => {
  const host = createHost();
  await using node = await serveWithAuth(host);
  const asRoot = await withToken(node, ROOT_LOGIN);
  const keepAlive = callBidiStream(node.client, Lease.method.leaseKeepAlive, { metadata });
  keepAlive.on("error", () => undefined);
  makeStale(node);
  const canceling = new AbortController();
  node.onRead = () => canceling.abort();
  const { signal } = canceling;
  await expect(
    callUnary(node.client, Auth.method.authenticate, ROOT_LOGIN, { signal }),
  ).rejects.toMatchObject({ code: Status.CANCELLED });
  // The node has seen the cancellation once it answers a later call on the same connection.
  await callUnary(node.client, KV.method.range, { key: name, serializable: true }, asRoot);
  await awaitPolls(node, 1);
  node.onRead = vi.fn();
  host.shorten();
  await awaitPolls(node, 3);
  keepAlive.cancel();
  expect(node.onRead).not.toHaveBeenCalled();
});

test("only the connection whose login was ended may retry it, and only in that outage", async () => {
  const host = createHost();
  await using node = await serveWithAuth(host);
  const ownConnection = { "grpc.use_local_subchannel_pool": 1 };
  const other = new Client(node.address, credentials.createInsecure(), ownConnection);
  onTestFinished(() => other.close());
  const logIn = (client: Client): Promise<string> =>
    rejectionOf(callUnary(client, Auth.method.authenticate, ROOT_LOGIN, { metadata }));
  await awaitPolls(node, 1);
  node.leaderId = null;
  node.onRead = host.shorten;
  expect(await logIn(node.client)).toContain("raftarium: cannot log in");
  expect(await logIn(node.client)).toContain("raftarium: cannot log in");
  expect(await logIn(other)).toContain("etcdserver: no leader");
  for (const leaderId of [1, null]) {
    node.leaderId = leaderId;
    await awaitPolls(node, 1);
  }
  expect(await logIn(node.client)).toContain("etcdserver: no leader");
});
