/** Tests the Lock and Election services on a scripted node. */
import { bytesOf, textOf } from "@raftarium/kv";
import { Election, type LeaderResponse } from "@raftarium/protocol/election";
import { Auth, KV, Lease } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { callServerStream } from "@raftarium/grpc/testing/streams";
import { Lock } from "@raftarium/protocol/lock";
import { expect, test } from "vitest";
import { rejectionOf, serveScriptedNode, type ServedNode } from "../testing/scripted-node.ts";

const name = bytesOf("jobs");

async function leaseOf({ client }: ServedNode): Promise<bigint> {
  return (await callUnary(client, Lease.method.leaseGrant, { TTL: 60n })).ID;
}

async function keysOf({ client }: ServedNode): Promise<string[]> {
  const all = { key: bytesOf("jobs/"), rangeEnd: bytesOf("jobs0") };
  return (await callUnary(client, KV.method.range, all)).kvs.map(({ key }) => textOf(key));
}

test("a lock is granted in request order, and skips a waiter that has cancelled", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  const got: string[] = [];
  const lock = async (label: string, signal?: AbortSignal) => {
    const lease = await leaseOf(node);
    const settings = signal === undefined ? {} : { signal };
    const response = callUnary(client, Lock.method.lock, { name, lease }, settings);
    const key = `jobs/${lease.toString(16)}`;
    await expect.poll(() => keysOf(node)).toContain(key);
    void response.then(
      () => got.push(label),
      () => undefined,
    );
    return { response, lease, key };
  };
  const first = await lock("first");
  const gone = new AbortController();
  const second = await lock("second", gone.signal);
  const third = await lock("third");
  const fourth = await lock("fourth");
  expect(textOf((await first.response).key)).toBe(first.key);
  gone.abort();
  await expect.poll(() => keysOf(node)).not.toContain(second.key);
  await callUnary(client, Lock.method.unlock, { key: bytesOf(first.key) });
  await third.response;
  expect(got).toEqual(["first", "third"]);
  // A client that is waiting for the lock fails immediately when its lease is revoked.
  await callUnary(client, Lease.method.leaseRevoke, { ID: fourth.lease });
  expect(await rejectionOf(fourth.response)).toContain("mutex: session is expired");
  expect(await keysOf(node)).toEqual([third.key]);
});

test("a lock waiter gets UNAVAILABLE when the node stops, and keeps its position in the queue", async () => {
  await using node = await serveScriptedNode(1);
  const lease = await leaseOf(node);
  await callUnary(node.client, Lock.method.lock, { name, lease: 0n });
  const waiting = rejectionOf(callUnary(node.client, Lock.method.lock, { name, lease }));
  await expect.poll(() => keysOf(node)).toHaveLength(2);
  node.services.close();
  expect(await waiting).toMatch(/^UNAVAILABLE/);
  expect(node.machine.rows(10)).toHaveLength(2);
});

test("an election has one leader at a time, which can proclaim new values until it resigns", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  const { method } = Election;
  const leading = callUnary(client, method.leader, { name });
  expect(await rejectionOf(leading)).toContain("election: no leader");
  const seen: string[] = [];
  const observing = callServerStream(client, method.observe, { name });
  observing.on("data", ({ kv }: LeaderResponse) => seen.push(textOf(kv!.value)));
  observing.on("error", () => undefined);
  const campaign = async (value: string, lease: bigint) =>
    callUnary(client, method.campaign, { name, lease, value: bytesOf(value) });
  const { leader: one } = await campaign("one", await leaseOf(node));
  await expect.poll(() => seen).toEqual(["one"]);
  const other = campaign("other", await leaseOf(node));
  await expect.poll(() => keysOf(node)).toHaveLength(2);
  await callUnary(client, method.proclaim, { leader: one!, value: bytesOf("one, still") });
  await expect.poll(() => seen).toEqual(["one", "one, still"]);
  // The election's leader campaigns again, as a client would after a broken connection.
  const again = await campaign("one, back", one!.lease);
  expect(again.leader).toEqual(one);
  await expect.poll(() => seen.at(-1)).toBe("one, back");
  await callUnary(client, method.resign, { leader: one! });
  await other;
  await expect.poll(() => seen.at(-1)).toBe("other");
  const late = callUnary(client, method.proclaim, { leader: one!, value: bytesOf("late") });
  expect(await rejectionOf(late)).toContain("election: not leader");
  observing.cancel();
});

test("responses to internal calls stop counting toward backpressure once they are delivered", async () => {
  const backpressureLimits = { unsentBytesPerClientMax: 300_000, unsentBytesMax: 1_000_000 };
  await using node = await serveScriptedNode(1, { backpressureLimits });
  const { client } = node;
  const { method } = Election;
  let seen = 0;
  const observing = callServerStream(client, method.observe, { name });
  observing.on("data", () => (seen += 1));
  observing.on("error", () => undefined);
  const value = new Uint8Array(100_000);
  const { leader } = await callUnary(client, method.campaign, { name, lease: 0n, value });
  for (let count = 1; count <= 20; count += 1) {
    await expect.poll(() => seen).toBe(count);
    await callUnary(client, method.proclaim, { leader: leader!, value });
  }
  await expect.poll(() => seen).toBe(21);
  observing.cancel();
});

test("a slow election observer skips intermediate values and receives the latest one", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  const { method } = Election;
  const seen: number[] = [];
  const observing = callServerStream(client, method.observe, { name });
  observing.on("data", ({ kv }: LeaderResponse) => seen.push(parseInt(textOf(kv!.value))));
  observing.on("error", () => undefined);
  const valueOf = (count: number) => bytesOf(String(count).padEnd(100_000));
  const { leader } = await callUnary(client, method.campaign, {
    name,
    lease: 0n,
    value: valueOf(0),
  });
  await expect.poll(() => seen).toEqual([0]);
  observing.pause();
  for (let count = 1; count <= 50; count += 1) {
    await callUnary(client, method.proclaim, { leader: leader!, value: valueOf(count) });
  }
  observing.resume();
  await expect.poll(() => seen.at(-1)).toBe(50);
  // The client's stream buffers 16 values, and a varying number more are in flight.
  expect(seen.length).toBeLessThan(35);
  observing.cancel();
});

test("lock, user and role names that exceed the request size limit are rejected", async () => {
  await using node = await serveScriptedNode(1);
  const { client } = node;
  const long = "n".repeat(2_000_000);
  const calls = [
    callUnary(client, Lock.method.lock, { name: bytesOf(long) }),
    callUnary(client, Auth.method.roleAdd, { name: long }),
    callUnary(client, Auth.method.userAdd, { name: long, password: "secret" }),
  ];
  for (const refusal of await Promise.all(calls.map(rejectionOf))) {
    expect(refusal).toContain("etcdserver: request is too large");
  }
});

test.each([
  [4, 1_500_000],
  [500_000, 0],
])(
  "a campaign with a name of %i and a value of %i bytes succeeds and can be repeated",
  async (nameBytes, valueBytes) => {
    await using node = await serveScriptedNode(1);
    const request = {
      name: new Uint8Array(nameBytes),
      value: new Uint8Array(valueBytes),
      lease: await leaseOf(node),
    };
    const first = await callUnary(node.client, Election.method.campaign, request);
    const second = await callUnary(node.client, Election.method.campaign, request);
    expect([first.leader?.rev, second.leader?.rev]).toEqual([2n, 2n]);
  },
);
