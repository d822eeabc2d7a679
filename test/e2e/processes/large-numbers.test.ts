/** Tests a cluster whose log index and revision outgrow 32 bits, as they do after weeks of load. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lock, openSession, watch, type Outcome } from "@raftarium/client";
import { connectNodes } from "@raftarium/client/connect";
import { callUnary } from "@raftarium/grpc";
import { createKv } from "@raftarium/kv";
import { Maintenance } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { createLog } from "../../../packages/server/src/base/logger.ts";
import { restore } from "../../../packages/server/src/commands/restore.ts";
import { parseConfig } from "../../../packages/server/src/config/load.ts";
import { backupOf } from "../../../packages/server/src/data-dir/backup-file.ts";
import { startStableCluster, type StableCluster } from "./stable-cluster.ts";

const BOUNDARY = 2 ** 32;
const START = BOUNDARY - 50;

const unwrap = <Value>(result: Outcome<Value>): Value =>
  result.outcome === "ok" ? result.value : expect.fail(result.message);

/** Restores every member from a backup, so that the index and the revision begin at `START`. */
async function restoreBelowBoundary(cluster: StableCluster): Promise<void> {
  const file = join(cluster.directory, "backup.db");
  const metadata = {
    cluster: "old",
    stateMachine: "kv",
    revision: 1,
    takenAt: "",
    index: 0,
  } as const;
  const chunks = Array.from(backupOf(metadata, createKv().snapshot()), ({ bytes }) => bytes);
  writeFileSync(file, Buffer.concat(chunks));
  for (const { id, config: path } of cluster.members) {
    await cluster.kill(id);
    const { config } = parseConfig(readFileSync(path, "utf8"), path);
    rmSync(config.dataDir, { recursive: true });
    // At today's date, a restore would begin far above the boundary.
    const clock = vi.spyOn(Date, "now").mockReturnValue(0);
    const restored = restore(config, path, file, createLog("silent", id), { bump: START - 1 });
    await restored.finally(() => clock.mockRestore());
  }
  for (const { id } of cluster.members) cluster.start(id);
}

test("writes that cross index and revision 2^32 during a failover are applied and watched once", async () => {
  const cluster = await startStableCluster(3, {
    limits: { snapshotEntries: 60, trailingEntries: 5 },
  });
  onTestFinished(() => cluster.close());
  await restoreBelowBoundary(cluster);
  const leader = await cluster.electLeader();
  const { client, close } = connectNodes(cluster.addresses, { timeoutMs: 60_000 });
  onTestFinished(close);
  const session = unwrap(await openSession(client));
  const put = async (): Promise<number> =>
    Number(unwrap(await session.put({ key: "key" })).header!.revision);
  const expected = Array.from({ length: 100 }, (_, at) => START + 1 + at);
  const watching = (async () => {
    const revisions: number[] = [];
    for await (const { revision } of watch(client, { key: "key", fromRevision: BigInt(START) }))
      if (revisions.push(Number(revision)) === expected.length) break;
    return revisions;
  })();

  // At most 30 writes reach the first leader, so its successor crosses the boundary.
  const puts = Array.from({ length: 30 }, put);
  await Promise.race(puts);
  await cluster.kill(leader.id);
  puts.push(...Array.from({ length: 70 }, put));
  await cluster.electLeader();
  expect((await Promise.all(puts)).toSorted((left, right) => left - right)).toEqual(expected);
  expect(await watching).toEqual(expected);
  const held = unwrap(await lock(client, "lock"));
  expect(held.fence).toBe(BigInt(START + 101));
  await held.release();

  cluster.start(leader.id);
  await cluster.leader();
  const hashes = new Set<number>();
  for (const { address, client: direct } of cluster.members) {
    for (const version of [49n, 50n, 100n]) {
      const revision = BigInt(START) + version;
      const { kvs } = unwrap(await client.range({ key: "key", revision }, { endpoint: address }));
      expect(kvs).toMatchObject([{ version, modRevision: revision }]);
    }
    const { raftAppliedIndex } = await callUnary(direct, Maintenance.method.status, {});
    expect(raftAppliedIndex).toBeGreaterThan(BOUNDARY);
    hashes.add((await callUnary(direct, Maintenance.method.hashKV, { revision: held.fence })).hash);
  }
  expect(hashes.size).toBe(1);
});
