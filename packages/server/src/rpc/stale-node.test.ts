/** Tests what clients receive when a stale node ends their calls. */
import { once } from "node:events";
import { Metadata, status as Status } from "@grpc/grpc-js";
import { callBidiStream, callServerStream, callUnary } from "@raftarium/grpc";
import { bytesOf } from "@raftarium/kv";
import { Election } from "@raftarium/protocol/election";
import { Auth, KV, Lease, Watch } from "@raftarium/protocol/etcd";
import { Lock } from "@raftarium/protocol/lock";
import { expect, test } from "vitest";
import { ROOT_LOGIN, serveWithAuth } from "../testing/auth.ts";
import { rejectionOf, serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const STALE =
  "raftarium: node 1 is not keeping up with the cluster, probably because its disk is full; use another node";
const name = bytesOf("job");

/** Returns a host whose request timeout is long until `shorten` is called. */
function createHost() {
  let timeoutMs = 3_600_000;
  return { requestTimeoutMs: () => timeoutMs, shorten: () => (timeoutMs = 1) };
}

function makeStale(node: ServedNode): void {
  node.onRead = () => undefined;
  node.api.pollFreshness = () => ({ state: "unknown", hasAdvanced: false, suspect: "full-disk" });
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
  const metadata = new Metadata();
  metadata.set("hasleader", "true");
  const login = callUnary(node.client, Auth.method.authenticate, ROOT_LOGIN, { metadata });
  expect(await rejectionOf(login)).toContain("UNAVAILABLE, failed: raftarium: cannot log in");
});
