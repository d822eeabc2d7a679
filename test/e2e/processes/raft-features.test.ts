/**
 * Tests optional Raft features on real processes: leader priority, lease reads and the limit on
 * uncommitted bytes.
 */
import { readFileSync, writeFileSync } from "node:fs";
import type { ServiceError } from "@grpc/grpc-js";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { afterEach, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { startCluster, type Member, type TestCluster } from "./cluster.ts";
import { eventually } from "./spawn.ts";

let cluster: TestCluster;
afterEach(() => cluster.close());

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function put({ client }: Member, key: string, value: Uint8Array): Promise<unknown> {
  return callUnary(client, KV.method.put, { key: bytes(key), value });
}

async function get({ client }: Member, key: string): Promise<string | undefined> {
  const { kvs } = await callUnary(client, KV.method.range, { key: bytes(key) });
  return kvs[0] === undefined ? undefined : new TextDecoder().decode(kvs[0].value);
}

test("the leader transfers leadership to a node that restarts with a higher priority", async () => {
  // Shorten the timeouts so that ten maximum election timeouts take only four seconds.
  const timing = { heartbeatMs: 30, electionTimeoutMinMs: 200, electionTimeoutMaxMs: 400 };
  cluster = await startCluster(3, { timing });
  const preferred = cluster.member(2);
  await cluster.leader();
  await cluster.kill(2);
  const config = parse(readFileSync(preferred.config, "utf8")) as object;
  writeFileSync(preferred.config, stringify({ ...config, features: { priority: 1 } }));
  cluster.start(2);
  await eventually("node 2 leads", async () => (await cluster.leader()) === preferred);
  await put(preferred, "k", bytes("v"));
  for (const member of cluster.members) expect(await get(member, "k")).toBe("v");
});

test("with lease reads every node returns the last acknowledged write, before and after a leader crash", async () => {
  cluster = await startCluster(3, { features: { leaseReads: true } });
  const first = await cluster.leader();
  for (let count = 0; count < 20; count += 1) {
    await put(first, "k", bytes(`${count}`));
    for (const member of cluster.members) expect(await get(member, "k")).toBe(`${count}`);
  }
  await cluster.kill(first.id);
  const second = await cluster.leader();
  expect(second.id).not.toBe(first.id);
  await put(second, "k", bytes("after"));
  for (const member of cluster.members) {
    if (member !== first) expect(await get(member, "k")).toBe("after");
  }
});

test("a leader without a quorum rejects writes above uncommittedBytesMax, and writes succeed once the quorum is back", async () => {
  const limits = { uncommittedBytesMax: 4096 };
  cluster = await startCluster(3, { limits });
  const value = new Uint8Array(1000);
  // The first few writes enter the log and have an unknown outcome; the rest are rejected with no
  // effect. Retry the whole attempt if the leader notices the loss of its quorum before it handles
  // the writes.
  const rejections = await eventually("at least 15 of 20 writes are rejected", async () => {
    const leader = await cluster.leader();
    const others = cluster.members.filter((member) => member !== leader);
    for (const { process } of others) process?.child.kill("SIGSTOP");
    const attempts = Array.from({ length: 20 }, (_, at) =>
      put(leader, `k${at}`, value).then(
        () => null,
        (error: unknown) => error as ServiceError,
      ),
    );
    const errors = await Promise.all(attempts);
    for (const { process } of others) process?.child.kill("SIGCONT");
    const found = errors.filter((error) => error?.details === "etcdserver: too many requests");
    return found.length >= 15 ? found : undefined;
  });
  for (const error of rejections) {
    expect(error?.metadata.get("raftarium-outcome")).toEqual(["failed"]);
  }
  const next = await eventually("a leader", () => cluster.leader());
  await eventually("writes succeed again", () => put(next, "again", value));
  const status = await callUnary(next.client, Maintenance.method.status, {});
  expect(status.leader).not.toBe(0n);
});
