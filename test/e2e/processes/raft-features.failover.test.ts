/**
 * Tests optional Raft features on real processes: leader priority, lease reads and the limit on
 * uncommitted bytes. The first two depend on election timeouts in real time, so this file runs alone.
 */
import { readFileSync, writeFileSync } from "node:fs";
import type { ServiceError } from "@grpc/grpc-js";
import { KV } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { afterEach, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { startCluster, type Member, type TestCluster } from "./cluster.ts";
import { eventually } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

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
  cluster = await startStableCluster(3, { limits });
  const value = new Uint8Array(1000);
  const leader = await cluster.leader();
  const others = cluster.members.filter((member) => member !== leader);
  for (const { process } of others) process?.child.kill("SIGSTOP");
  // The first few writes enter the log and wait for the quorum; the rest are rejected with no effect.
  const rejections: ServiceError[] = [];
  const attempts = Array.from({ length: 20 }, (_, at) =>
    put(leader, `k${at}`, value).catch((error: ServiceError) => rejections.push(error)),
  );
  await expect.poll(() => rejections.length).toBeGreaterThanOrEqual(15);
  for (const { process } of others) process?.child.kill("SIGCONT");
  await Promise.all(attempts);
  for (const { details, metadata } of rejections) {
    expect(details).toBe("etcdserver: too many requests");
    expect(metadata.get("raftarium-outcome")).toEqual(["failed"]);
  }
  await put(leader, "again", value);
});
