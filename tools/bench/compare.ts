/**
 * Measures the throughput, latency and CPU time of clusters in alternating rounds, such as
 * Raftarium and etcd. Requests go either to all nodes, as client libraries send them, or only to
 * the leader.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Member, TestCluster } from "../../test/e2e/processes/cluster.ts";
import type { EtcdCluster } from "./etcd.ts";
import type { LoadClient } from "./go-client.ts";
import type { LoadResult, Operation } from "./load.ts";
import { cpuTimeUs } from "./node-stats.ts";
import { formatRate, formatRatio, geometricMean, ratioOf, type Ratio } from "./ratio.ts";

/** A cluster under measurement. */
export interface BenchCluster {
  readonly name: string;
  /** Returns the members, with the current leader first. */
  readonly members: () => Promise<EtcdCluster["members"]>;
}

export type RestartableCluster = BenchCluster & Pick<EtcdCluster, "restartLast">;

export type Target = "all" | "leader";

export interface ComparisonOptions {
  readonly operations: readonly Operation[];
  readonly targets: readonly Target[];
  readonly clients: readonly number[];
  readonly seconds: number;
  readonly rounds: number;
  /** The warm-up time for each operation before measurement starts. */
  readonly warmUpSeconds: number;
  /** If set, all clusters are idle for this long before each round. */
  readonly pauseSeconds?: number;
}

export interface Measurement extends LoadResult {
  /** The CPU time per operation of each process in microseconds, with the leader first. */
  readonly processorUs: readonly number[];
}

interface Workload {
  readonly operation: Operation;
  readonly target: Target;
  readonly clients: number;
}

export interface ComparisonRow extends Workload {
  /** Each cluster's geometric means over all rounds, and its total counts, by cluster name. */
  readonly results: Readonly<Record<string, Measurement>>;
  /** The ratios of the first cluster to the second. Null if there is only one cluster. */
  readonly ratios: Readonly<Record<keyof typeof RATIOS, number>> | null;
  /** The same ratios with their confidence intervals. */
  readonly intervals: Readonly<Record<keyof typeof RATIOS, Ratio>> | null;
  /** With a pause, the ratio of each cluster's throughput after it to that before it, by name. */
  readonly ratiosToSteady?: Readonly<Record<string, Ratio>>;
}

type Rounds = ReadonlyMap<BenchCluster, readonly Measurement[]>;

export function benchClusters(
  ours: TestCluster,
  etcd: EtcdCluster | null,
): readonly RestartableCluster[] {
  const ordered = async (): Promise<Member[]> => {
    const leader = await ours.leader();
    return [leader, ...ours.members.filter((member) => member !== leader)];
  };
  const raftarium: RestartableCluster = {
    name: "raftarium",
    members: async () =>
      (await ordered()).map(({ address, process }) => ({ address, pid: process?.pid ?? 0 })),
    async restartLast(whileDown) {
      const last = (await ordered()).at(-1)!;
      await ours.kill(last.id);
      await whileDown?.();
      ours.start(last.id);
      return last.process?.pid ?? 0;
    },
  };
  if (etcd === null) return [raftarium];
  return [raftarium, { ...etcd, name: "etcd", members: async () => etcd.members }];
}

/** The default warm-up time. A server gets faster once V8 has compiled its hot code. */
export const WARM_UP_SECONDS = 3;

/**
 * Measures the clusters in alternating rounds. The order is reversed in every other round, so that
 * a temporary slowdown of the host affects them equally.
 */
export async function compare(
  clusters: readonly BenchCluster[],
  client: LoadClient,
  options: ComparisonOptions,
  log: (line: string) => void,
): Promise<ComparisonRow[]> {
  // Warm up every operation first, so that no cluster is measured cold.
  for (const operation of options.operations) {
    const warming = { operation, target: "all", clients: 256 } as const;
    for (const cluster of clusters)
      await measureRound(cluster, client, warming, options.warmUpSeconds);
  }
  const rows: ComparisonRow[] = [];
  for (const operation of options.operations) {
    for (const target of options.targets) {
      for (const clients of options.clients) {
        const workload = { operation, target, clients };
        const { results, steady } = await measureRounds(clusters, client, workload, options);
        const row = {
          ...rowOf(workload, results),
          ...(options.pauseSeconds !== undefined && {
            ratiosToSteady: compareThroughput(results, steady),
          }),
        };
        rows.push(row);
        for (const line of [...describeRow(row), ...describeRatios(results)]) log(line);
      }
    }
  }
  return rows;
}

/** With a pause, each cluster is warmed up again and measured before it, which gives `steady`. */
async function measureRounds(
  clusters: readonly BenchCluster[],
  client: LoadClient,
  workload: Workload,
  { rounds, seconds, warmUpSeconds, pauseSeconds }: ComparisonOptions,
): Promise<{ results: Rounds; steady: Rounds }> {
  const results = new Map(clusters.map((cluster) => [cluster, [] as Measurement[]]));
  const steady = new Map(clusters.map((cluster) => [cluster, [] as Measurement[]]));
  for (let round = 0; round < rounds; round += 1) {
    const ordered = round % 2 === 0 ? clusters : clusters.toReversed();
    if (pauseSeconds !== undefined) {
      for (const cluster of ordered) {
        await measureRound(cluster, client, workload, warmUpSeconds);
        steady.get(cluster)!.push(await measureRound(cluster, client, workload, seconds));
      }
      await sleep(pauseSeconds * 1000);
    }
    for (const cluster of ordered)
      results.get(cluster)!.push(await measureRound(cluster, client, workload, seconds));
  }
  return { results, steady };
}

function compareThroughput(results: Rounds, steady: Rounds): Record<string, Ratio> {
  return Object.fromEntries(
    [...results].map(([cluster, rounds]) => [
      cluster.name,
      ratioOf(rounds.map(RATIOS.throughput), steady.get(cluster)!.map(RATIOS.throughput)),
    ]),
  );
}

export async function measureRound(
  cluster: BenchCluster,
  client: LoadClient,
  { target, ...workload }: Workload,
  seconds: number,
): Promise<Measurement> {
  const load = { valueBytes: 256, keys: 10_000 };
  const members = await cluster.members();
  const targets = target === "all" ? members : members.slice(0, 1);
  const addresses = targets.map(({ address }) => address);
  const before = members.map(({ pid }) => cpuTimeUs(pid));
  const result = await client.run({ ...load, ...workload, seconds, addresses });
  const used = members.map(({ pid }, at) => cpuTimeUs(pid) - before[at]!);
  return { ...result, processorUs: used.map((us) => us / result.count) };
}

const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);

export const RATIOS = {
  throughput: ({ operationsPerSecond }: Measurement) => operationsPerSecond,
  p50: ({ p50Ms }: Measurement) => p50Ms,
  p99: ({ p99Ms }: Measurement) => p99Ms,
  "processor time": ({ processorUs: each }: Measurement) => sum(each),
};

function rowOf(workload: Workload, results: Rounds): ComparisonRow {
  const [ours = [], theirs] = results.values();
  const byFigure = <Value>(pick: (ratio: Ratio) => Value) =>
    theirs === undefined
      ? null
      : (Object.fromEntries(
          Object.entries(RATIOS).map(([name, of]) => [
            name,
            pick(ratioOf(ours.map(of), theirs.map(of))),
          ]),
        ) as Record<keyof typeof RATIOS, Value>);
  return {
    ...workload,
    results: Object.fromEntries([...results].map(([{ name }, rounds]) => [name, meanOf(rounds)])),
    ratios: byFigure(({ value }) => value),
    intervals: byFigure((ratio) => ratio),
  };
}

function meanOf(rounds: readonly Measurement[]): Measurement {
  const firstError = rounds.find(({ errors }) => errors > 0)?.firstError;
  return {
    operationsPerSecond: geometricMean(rounds.map(RATIOS.throughput)),
    p50Ms: geometricMean(rounds.map(RATIOS.p50)),
    p99Ms: geometricMean(rounds.map(RATIOS.p99)),
    count: sum(rounds.map(({ count }) => count)),
    errors: sum(rounds.map(({ errors }) => errors)),
    ...(firstError !== undefined && { firstError }),
    // An idle follower may use no measurable CPU time in a round, so this mean is arithmetic.
    processorUs: rounds[0]!.processorUs.map(
      (_, at) => sum(rounds.map(({ processorUs }) => processorUs[at]!)) / rounds.length,
    ),
  };
}

function describeRow(row: ComparisonRow): string[] {
  const { operation, target, clients, results, ratiosToSteady = {} } = row;
  const where = target === "all" ? "sending to all nodes" : "sending to the leader";
  return [
    `${operation}, ${clients} ${clients === 1 ? "client" : "clients"} ${where}`,
    ...Object.entries(results).map(
      ([name, measured]) => `  ${name.padEnd(11)} ${describeMeasurement(measured)}`,
    ),
    ...Object.entries(ratiosToSteady).map(
      ([name, ratio]) => `  ratio of ${name} to its rate before the pause: ${formatRatio(ratio)}`,
    ),
  ];
}

/** Describes the ratios of the first cluster to each of the others. */
function describeRatios(results: Rounds): string[] {
  const [ours = []] = results.values();
  return [...results].slice(1).map(([{ name }, theirs]) => {
    const ratios = Object.entries(RATIOS).map(
      ([figure, of]) => `${figure} ${formatRatio(ratioOf(ours.map(of), theirs.map(of)))}`,
    );
    return `  ratio to ${name}: ${ratios.join(", ")}`;
  });
}

function describeMeasurement(measured: Measurement): string {
  const { operationsPerSecond, p50Ms, p99Ms, errors, processorUs: each } = measured;
  const [leader = Number.NaN, ...followers] = each.map((us) => us.toFixed(0));
  return (
    `${formatRate(operationsPerSecond).padStart(9)}  p50 ${p50Ms.toFixed(2).padStart(6)} ms  ` +
    `p99 ${p99Ms.toFixed(2).padStart(6)} ms  ${sum(each).toFixed(0).padStart(5)} µs of CPU ` +
    `time per operation (leader ${leader}, followers ${followers.join(" and ")})` +
    (errors > 0 ? `  ${errors} errors ${measured.firstError ?? ""}` : "")
  );
}
