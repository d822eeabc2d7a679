/**
 * Tests exactly-once writes on real processes: clients retry while leaders are killed or paused.
 */
import { join } from "node:path";
import { openSession, type RaftClient, type WriteSession, withKind } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { KV } from "@raftarium/protocol/etcd";
import { beforeAll, expect, test } from "vitest";
import { startChildProcess } from "./spawn.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const WRITERS = 8;
/** The number of leader faults. The test alternates between killing and pausing the leader. */
const FAULT_COUNT = 2;

let cluster: StableCluster;
let client: RaftClient;

beforeAll(async () => {
  // Take snapshots often, so that session state is restored from snapshots as well as from the log.
  const limits = { snapshotEntries: 100, trailingEntries: 10 };
  cluster = await startStableCluster(3, { limits });
  const options = { timeoutMs: 60_000, readAttemptMs: 1000 };
  const connection = connectNodes(cluster.addresses, options);
  ({ client } = connection);
  return async () => {
    connection.close();
    await cluster.close();
  };
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function openWriteSession(): Promise<WriteSession> {
  const outcome = await openSession(client);
  if (outcome.outcome !== "ok") throw new Error(outcome.message);
  return outcome.value;
}

/**
 * Returns the version of each key under the prefix, which is the number of times that the key was
 * put.
 */
async function versions(prefix: string): Promise<number[]> {
  const key = bytes(`${prefix}/`);
  const response = await client.range({ key, rangeEnd: bytes(`${prefix}0`) });
  if (response.outcome !== "ok") throw new Error(response.message);
  return response.value.kvs.map(({ version }) => Number(version));
}

test("a retried write is applied exactly once while leaders are killed and paused", async () => {
  const session = await openWriteSession();
  const stopping = new AbortController();
  let retriedCount = 0;
  const counts = Array.from({ length: WRITERS }, () => 0);
  const writing = counts.map(async (_, writer) => {
    while (!stopping.signal.aborted) {
      const put = await session.put({ key: bytes(`w/${writer}`), value: bytes("x") });
      if (put.outcome !== "ok") throw new Error(`${put.outcome}: ${put.message}`);
      counts[writer] = (counts[writer] ?? 0) + 1;
      if (put.attempts > 1) retriedCount += 1;
    }
  });
  for (let round = 0; round < FAULT_COUNT; round += 1) {
    const before = counts.reduce((sum, count) => sum + count, 0);
    const leader = await cluster.leader();
    await expect
      .poll(() => counts.reduce((sum, count) => sum + count, 0))
      .toBeGreaterThan(before + 100);
    if (round % 2 === 0) {
      await cluster.kill(leader.id);
      await cluster.electLeader();
      cluster.start(leader.id);
    } else {
      leader.process?.child.kill("SIGSTOP");
      await cluster.electLeader([leader.id]);
      const after = counts.reduce((sum, count) => sum + count, 0);
      await expect
        .poll(() => counts.reduce((sum, count) => sum + count, 0))
        .toBeGreaterThan(after + WRITERS);
      leader.process?.child.kill("SIGCONT");
    }
  }
  stopping.abort();
  await Promise.all(writing);
  expect(await versions("w")).toEqual(counts);
  expect(retriedCount).toBeGreaterThan(0);
});

test("a session deduplicates a write after log compaction and a restart of all nodes", async () => {
  const session = await openWriteSession();
  const other = await openWriteSession();
  const first = await session.put({ key: bytes("s/1"), value: bytes("x"), prevKv: true });
  if (first.outcome !== "ok") throw new Error(first.message);
  // Write enough to trigger a snapshot that compacts the first write's log entry.
  for (let count = 0; count < 250; count += 1) {
    await other.put({ key: bytes("noise"), value: bytes(`${count}`) });
  }
  for (const { id } of cluster.members) await cluster.kill(id);
  for (const { id } of cluster.members) cluster.start(id);
  await cluster.electLeader();
  const headers = {
    "raftarium-session": `${session.id}`,
    "raftarium-sequence": "1",
    "raftarium-answered": "0",
  };
  const request = { key: bytes("s/1"), value: bytes("x"), prevKv: true };
  const again = await client.call(KV.method.put, request, withKind("repeatable", { headers }));
  expect(again).toMatchObject({ outcome: "ok" });
  if (again.outcome !== "ok") return;
  expect(again.value.header?.revision).toBe(first.value.header?.revision);
  expect(again.value.prevKv).toBeUndefined();
  expect(await versions("s")).toEqual([1]);
});

test("raft-client put --once applies the write exactly once", async () => {
  const program = join(import.meta.dirname, "../../../apps/cli/src/main.ts");
  const endpoints = ["--endpoints", cluster.addresses.join(",")];
  const running = startChildProcess(process.execPath, [
    program,
    ...endpoints,
    "put",
    "--once",
    "c/1",
    "x",
  ]);
  running.child.stdin?.end();
  expect([await running.ended, running.output()]).toEqual([0, "OK\n"]);
  expect(await versions("c")).toEqual([1]);
});
