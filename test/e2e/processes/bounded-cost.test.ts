/**
 * Tests that nodes survive expensive requests and a full store under a memory limit. `pnpm stress`
 * runs all cases at full size, and also checks stalls and elections, which depend on the host's load.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { callUnary } from "@raftarium/grpc";
import { KV, Maintenance } from "@raftarium/protocol/etcd";
import { expect, onTestFinished, test } from "vitest";
import { missingCommand, testUnless } from "../../support/requirements.ts";
import { freeSpace, startCappedCluster } from "../../../tools/stress/capped-cluster.ts";
import { generateCases } from "../../../tools/stress/cases.ts";
import { REWRITTEN_KEY, rewriteUntilRejected } from "../../../tools/stress/quota-scenario.ts";
import { storeInitialData, runCases, type CaseResult } from "../../../tools/stress/run.ts";
import type { Member } from "./cluster.ts";
import { retryOn } from "./spawn.ts";
import { startStableCluster } from "./stable-cluster.ts";

const MIB = 2 ** 20;
const NO_SPACE = "etcdserver: mvcc: database space exceeded";
const prlimitTest = testUnless(missingCommand("prlimit", "--version"));

const QUICK_CASES = [
  /Txn (wide|tree|too-deep) (grpc|json)/,
  /Txn (wide gzip|large-values json|put-and-small-key-ranges grpc|nested-large-values grpc)/,
  /(Watch\.Watch wide|Put long-number json|UserAdd too-large json|\.Status unknown-fields)/,
];

prlimitTest(
  "a node under a memory limit rejects or serves expensive requests, and survives",
  async () => {
    const cluster = await startCappedCluster(1, 1024, {});
    onTestFinished(() => cluster.close());
    await storeInitialData(cluster, 10_000, 1);
    const isQuick = (name: string): boolean => QUICK_CASES.some((pattern) => pattern.test(name));
    const cases = generateCases(1, { bytesMax: 8 * MIB, callsMax: 4 }, isQuick);
    const results: CaseResult[] = [];
    for await (const result of runCases(cluster, cases)) results.push(result);
    expect(results).toHaveLength(18);
    expect(results.filter(({ failures, peakMb }) => failures.length > 0 || peakMb > 450)).toEqual(
      [],
    );
  },
);

test("the node with the lowest quota raises NOSPACE, replicas stay equal, and a node that is over its quota restarts", async () => {
  const quotaOf = (id: number): number => (id === 3 ? 4 : 64) * MIB;
  const cluster = await startStableCluster(3, (id) => ({ limits: { quotaBytes: quotaOf(id) } }));
  onTestFinished(() => cluster.close());
  const [first, , third] = cluster.members as [Member, Member, Member];
  const alarmsAt = async ({ client }: Member) =>
    (await callUnary(client, Maintenance.method.status, {})).errors;
  expect((await rewriteUntilRejected(first, 100)).error).toBe(NO_SPACE);
  await expect.poll(() => alarmsAt(first)).toContain("memberID:3 alarm:NOSPACE");
  expect(await (await fetch(`http://${first.address}/health`)).json()).toMatchObject({
    reason: "ALARM NOSPACE",
  });

  await cluster.kill(3);
  writeFileSync(
    third.config,
    readFileSync(third.config, "utf8").replace(
      `quotaBytes: ${quotaOf(3)}`,
      `quotaBytes: ${2 * MIB}`,
    ),
  );
  cluster.start(3);
  await cluster.electLeader();
  const hashes: number[] = [];
  for (const { client } of cluster.members) {
    await callUnary(client, KV.method.range, { key: REWRITTEN_KEY });
    hashes.push((await callUnary(client, Maintenance.method.hashKV, {})).hash);
  }
  expect(new Set(hashes).size).toBe(1);
  expect(await rewriteUntilRejected(third, 1)).toEqual({ puts: 0, error: NO_SPACE });

  await retryOn(
    new RegExp(NO_SPACE),
    "a put succeeds after a compaction and a disarm",
    async () => {
      await freeSpace(third);
      return callUnary(third.client, KV.method.put, { key: REWRITTEN_KEY });
    },
  );
});
