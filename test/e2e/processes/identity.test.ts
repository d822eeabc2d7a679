/**
 * Tests that a real node is fenced if its data directory is lost, is outdated or belongs to another
 * cluster.
 */
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { Cluster, KV, Maintenance } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { stringify } from "yaml";
import { nodeProgram } from "./cluster.ts";
import { fireTimer } from "./elections.ts";
import { freePorts } from "@raftarium/supervisor";
import {
  stopChildProcess,
  eventually,
  startChildProcess,
  retryOn,
  CONNECTION_FAILED,
  NOT_SERVING,
} from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const shortDeadline = (): { deadline: number } => ({ deadline: Date.now() + 2000 });

let cluster: StableCluster;
beforeAll(async () => {
  cluster = await startStableCluster(3);
  await untilRegistered();
  return () => cluster.close();
});

function put(client: Client, key: string): Promise<unknown> {
  return callUnary(client, KV.method.put, { key: bytes(key), value: bytes("1") }, shortDeadline());
}

/** Retries a put until it succeeds, because a request can time out on a loaded host. */
function putWithRetry(client: Client, key: string): Promise<unknown> {
  return retryOn(NOT_SERVING, `a put of ${key}`, () => put(client, key));
}

/**
 * Waits until every node has applied the entry that registers the directory ids. From then on the
 * cluster can distinguish a lost data directory from a new one.
 */
async function untilRegistered(): Promise<void> {
  const appliedIndexOf = async ({ client }: { client: Client }): Promise<bigint> => {
    return (await callUnary(client, Maintenance.method.status, {}, shortDeadline()))
      .raftAppliedIndex;
  };
  await retryOn(NOT_SERVING, "the directories to be registered", async () => {
    const applied = await Promise.all(cluster.members.map(appliedIndexOf));
    return applied.every((index) => index >= 2n);
  });
}

test("a node that lost its data directory neither votes nor acknowledges writes", async () => {
  await cluster.kill(3);
  const writer = await cluster.electLeader();
  for (const key of ["a", "b", "c"]) await putWithRetry(writer.client, key);
  await cluster.kill(1);
  await cluster.kill(2);
  const lost = join(cluster.directory, "node-2");
  renameSync(lost, `${lost}.away`);

  cluster.start(2);
  cluster.start(3);
  const second = cluster.member(2);
  await retryOn(CONNECTION_FAILED, "node 2 to log why it is excluded", async () => {
    // Node 2 learns of its loss from node 3's vote request.
    await fireTimer(cluster.member(3).client);
    return second.process?.output().includes("is excluded: the cluster knows node 2");
  });
  await expect(put(cluster.member(3).client, "lost")).rejects.toThrow();
  await expect(put(second.client, "lost")).rejects.toThrow("is excluded");

  cluster.start(1);
  await cluster.electLeader([2]);
  const { client } = cluster.member(1);
  const { kvs } = await retryOn(NOT_SERVING, "nodes 1 and 3 to serve reads", () =>
    callUnary(client, KV.method.range, { key: bytes("a"), rangeEnd: bytes("z") }, shortDeadline()),
  );
  expect(kvs.map(({ key }) => Buffer.from(key).toString())).toEqual(["a", "b", "c"]);

  // The node rejoins once its original data directory is restored.
  await cluster.kill(2);
  rmSync(lost, { recursive: true });
  renameSync(`${lost}.away`, lost);
  cluster.start(2);
  await putWithRetry(second.client, "d");
});

test("a node that bootstrapped its own cluster rejects writes after it is added to another cluster", async () => {
  const { directory } = cluster;
  const leader = await cluster.leader();
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const config = join(directory, "node4.yaml");
  const settings = { cluster: "test", id: 4, listen: address, peers: [{ id: 4, address }] };
  writeFileSync(config, stringify({ ...settings, dataDir: join(directory, "node-4") }));
  const fourthNode = startChildProcess(process.execPath, [await nodeProgram(), "--config", config]);
  onTestFinished(() => stopChildProcess(fourthNode));
  const client = new Client(address, credentials.createInsecure());
  onTestFinished(() => client.close());
  await putWithRetry(client, "alone");

  const request = { peerURLs: [`http://${address}`], isLearner: true };
  await callUnary(leader.client, Cluster.method.memberAdd, request, {
    deadline: Date.now() + 10_000,
  });
  await eventually("node 4 to reject writes with the reason", async () => {
    const error = await put(client, "alone").then(String, String);
    return error.includes("it bootstrapped a cluster of its own");
  });
  await putWithRetry((await cluster.leader()).client, "more");
});

// This test comes last, because it leaves a node excluded.
test("a node that restarts from an older copy of its data directory is rejected by peers that saw its later state", async () => {
  const leader = await cluster.leader();
  const other = cluster.members.find((member) => member !== leader)!;
  const dataDir = join(cluster.directory, `node-${other.id}`);
  await putWithRetry(leader.client, "before");
  await cluster.kill(other.id);
  cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
  cluster.start(other.id);
  // Write several keys, because the node may not yet have acknowledged the last write that it
  // applied. It has acknowledged all earlier ones.
  for (const key of ["after", "later", "last"]) {
    await putWithRetry(other.client, key);
    await retryOn(NOT_SERVING, `${key} to be applied`, async () => {
      const request = { key: bytes(key), serializable: true };
      const { kvs } = await callUnary(other.client, KV.method.range, request, shortDeadline());
      return kvs.length > 0;
    });
  }
  await cluster.kill(other.id);
  rmSync(dataDir, { recursive: true });
  renameSync(`${dataDir}.copy`, dataDir);
  cluster.start(other.id);
  await eventually("the peers to reject the node", () =>
    other.process?.output().includes("its data directory is an older copy"),
  );
  await putWithRetry(leader.client, "on");
});
