/** Measures what it costs a node under a memory limit to reject oversized txns and to reach its quota. */
import { callUnary } from "@raftarium/grpc";
import { KV } from "@raftarium/protocol/etcd";
import type { TestCluster } from "../../test/e2e/processes/cluster.ts";
import { retryOn, NOT_SERVING } from "../../test/e2e/processes/spawn.ts";
import { startCappedCluster, takePeakCosts } from "./capped-cluster.ts";
import type { StressCase } from "./cases.ts";
import type { Message } from "./messages.ts";
import { REWRITTEN_KEY, rewriteUntilRejected } from "./quota-scenario.ts";
import { requestBodyOf, sendCase } from "./send.ts";

const MEMORY_MB = 1024;
const ROUNDS = 5;

type Log = (line: string) => void;

const nested = (depth: number): Message =>
  depth === 0
    ? []
    : [{ name: "success", value: [{ name: "request_txn", value: nested(depth - 1) }], count: 3 }];

const TXNS: Readonly<Record<string, Message>> = {
  "2,500,000 compares": [{ name: "compare", value: [], count: 2_500_000 }],
  "265,000 nested txns": nested(11),
};

export async function measureLimits(directory: string, log: Log): Promise<object> {
  const cluster = await startCappedCluster(3, MEMORY_MB, { log: { level: "warn" } }, directory);
  try {
    return {
      rejections: await measureRejections(cluster, log),
      quota: await measureQuota(cluster, log),
    };
  } finally {
    await cluster.close();
  }
}

async function measureRejections(cluster: TestCluster, log: Log): Promise<object[]> {
  const leader = await cluster.leader();
  const rows: object[] = [];
  for (const [name, message] of Object.entries(TXNS)) {
    for (const encoding of ["grpc", "json"] as const) {
      const counts = { messageCount: 1, callCount: 1 };
      const each: StressCase = {
        name,
        method: KV.method.txn,
        encoding,
        message,
        ...counts,
        mustBeRejected: true,
        target: "leader",
      };
      const body = requestBodyOf(each);
      const before = await takePeakCosts([leader]);
      const durations: number[] = [];
      let outcome = "";
      for (let round = 0; round < ROUNDS; round += 1) {
        const startMs = performance.now();
        outcome = Object.keys(await sendCase(leader.address, each, body)).join();
        durations.push(Math.round(performance.now() - startMs));
      }
      const medianMs = durations.toSorted((left, right) => left - right)[ROUNDS >> 1];
      const { term, ...cost } = await takePeakCosts([leader]);
      const elections = term - before.term;
      log(
        `txn of ${name}, ${encoding}, ${(body.length / 1e6).toFixed(1)} MB: ${outcome} after ${medianMs} ms ` +
          `with the upload, longest stall ${cost.stallMs} ms, peak ${cost.peakMb} MB, ${elections} elections`,
      );
      rows.push({ name, encoding, bytes: body.length, outcome, medianMs, ...cost, elections });
    }
  }
  return rows;
}

async function measureQuota(cluster: TestCluster, log: Log): Promise<object> {
  const leader = await cluster.leader();
  const { puts, error } = await rewriteUntilRejected(leader, MEMORY_MB);
  const { peakMb } = await takePeakCosts(cluster.members);
  log(
    `one 1 MiB key under a limit of ${MEMORY_MB} MB: ${puts} puts, then "${error}", peak ${peakMb} MB`,
  );
  await Promise.all(cluster.members.map(({ id }) => cluster.kill(id)));
  const startMs = performance.now();
  for (const { id } of cluster.members) cluster.start(id);
  for (const { client } of cluster.members)
    await retryOn(NOT_SERVING, "a read succeeds", () =>
      callUnary(client, KV.method.range, { key: REWRITTEN_KEY }),
    );
  const restartMs = Math.round(performance.now() - startMs);
  const { peakMb: restartPeakMb } = await takePeakCosts(cluster.members);
  log(`after SIGKILL, all nodes serve reads in ${restartMs} ms, peak ${restartPeakMb} MB`);
  return { puts, error, peakMb, restartMs, restartPeakMb };
}
