/** Measures a large query, many proposals, memory, jobs, the feed and elections at embedded nodes. */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@raftarium/supervisor";
import { eventually } from "../../../test/e2e/processes/spawn.ts";
import {
  STATUS,
  buildHashicorp,
  createWorkerCommand,
  FailedProposalsError,
  measureEmbedded,
  measurePromotedBytes,
  runRound,
  startWorkers,
  valuesOf,
} from "../embedded/measure.ts";
import { quantile } from "../load.ts";
import { formatRate, formatRatio, geometricMean, ratioOf } from "../ratio.ts";
import { alternate, requireBuild, type RowContext } from "./row.ts";

export async function measureQuery({ directory, dist }: RowContext): Promise<string> {
  const [port] = await freePorts(1);
  const { stdout } = await promisify(execFile)(process.execPath, [
    join(import.meta.dirname, "query-worker.mjs"),
    pathToFileURL(join(dist, "lib/server.js")).href,
    `127.0.0.1:${port}`,
    directory,
  ]);
  const blocksMs = JSON.parse(stdout) as number[];
  const [medianMs, worstMs] = [0.5, 1].map((share) => quantile(blocksMs, share).toFixed(0));
  return `blocks its node for ${medianMs} ms, and at worst for ${worstMs} ms`;
}

export async function measureProposals({ directory }: RowContext): Promise<string> {
  await requireBuild("hashicorp/raft", buildHashicorp(directory));
  const only = ["raftarium", "hashicorpJson"];
  const load = { clients: [1000], seconds: 1, rounds: 12, warmUpSeconds: 15 };
  const options = { ...load, only, connect: false, baselines: [] };
  const { rows } = await measureEmbedded(directory, options, () => {});
  const { throughput } = rows[0]!.comparisons[0]!;
  return `${formatRatio(throughput)} times the throughput of tuned hashicorp/raft with JSON commands`;
}

export async function measurePromotion({ directory, dist }: RowContext): Promise<string> {
  const bytes = await measurePromotedBytes(createWorkerCommand(dist), directory);
  return `${bytes.toFixed(0)} promoted bytes per proposal`;
}

/** Measures the peak memory of nodes with a small state, of which the log is a large part. */
export async function measurePeakMemory({ directory, dist }: RowContext): Promise<string> {
  await using cluster = await startWorkers([...createWorkerCommand(dist), "defined"], directory);
  const load = { inFlight: 16, seconds: 600, commandBytes: 65_536, countMax: 5000 };
  const { errors } = await (await cluster.leader()).ask(load);
  if (errors.length > 0) throw new FailedProposalsError(errors);
  const reports = await Promise.all(cluster.workers.map(({ ask }) => ask(STATUS)));
  return reports
    .map(({ isLeader, peakMb }) => `${isLeader ? "leader" : "follower"} ${peakMb!.toFixed(0)} MB`)
    .join(", ");
}

/** Compares a kind of worker with one that only proposes, with small and with large commands. */
export async function measureBesideProposals(
  kind: "jobs" | "feed",
  { directory, dist }: RowContext,
): Promise<string> {
  const start = (name: string) =>
    startWorkers([...createWorkerCommand(dist), name], join(directory, name));
  await using ours = await start(kind);
  await using plain = await start("defined");
  const results: string[] = [];
  for (const { commandBytes, inFlight, warmUpSeconds } of [
    { commandBytes: 256, inFlight: 64, warmUpSeconds: 10 },
    { commandBytes: 65_536, inFlight: 16, warmUpSeconds: 2 },
  ]) {
    const load = (cluster: typeof ours, seconds: number) => () =>
      runRound({ cluster, role: "leader" }, inFlight, seconds, commandBytes);
    await alternate(1, load(ours, warmUpSeconds), load(plain, warmUpSeconds));
    const [rounds, plainRounds] = await alternate(8, load(ours, 1), load(plain, 1));
    const rate = formatRate(geometricMean(valuesOf(rounds, "perSecond")));
    const cpu = formatRatio(ratioOf(valuesOf(rounds, "cpuUs"), valuesOf(plainRounds, "cpuUs")));
    results.push(`${commandBytes} bytes: ${rate}, with ${cpu} times a plain proposal's CPU time`);
  }
  return results.join("; ");
}

export async function measureNewLeader({ directory, dist }: RowContext): Promise<string> {
  const worker = join(import.meta.dirname, "../embedded/worker.mjs");
  const library = pathToFileURL(join(dist, "lib/server.js")).href;
  const results: string[] = [];
  for (const count of [100_000, 1_000_000]) {
    const command = [process.execPath, "--expose-gc", worker, library, `records:${count}`];
    await using cluster = await startWorkers(command, join(directory, String(count)));
    const askLeader = (workers: typeof cluster.workers) =>
      eventually("a leader's first commit", async () => {
        // A report collects garbage, so frequent ones would disturb the measurement.
        await sleep(count / 100);
        const reports = await Promise.all(workers.map(({ ask }) => ask(STATUS)));
        const at = reports.findIndex(({ isLeader, firstCommitMs }) => isLeader && firstCommitMs);
        return at < 0 ? undefined : { at, leader: reports[at]!, follower: reports.at(at - 1)! };
      });
    const { at } = await askLeader(cluster.workers);
    cluster.workers[at]!.end();
    const { leader, follower } = await askLeader(cluster.workers.toSpliced(at, 1));
    results.push(
      `${count} records: ${leader.firstCommitMs!.toFixed(0)} ms, and a heap of ` +
        `${leader.heapMb!.toFixed(0)} MB against a follower's ${follower.heapMb!.toFixed(0)} MB`,
    );
  }
  return results.join("; ");
}
