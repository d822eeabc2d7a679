/**
 * Attributes tail latency: compares what the nodes were doing during the slowest 1 % of requests
 * with what they were doing during typical ones. Linux only.
 */
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { startCluster, type TestCluster } from "../../../test/e2e/processes/cluster.ts";
import { eventually } from "../../../test/e2e/processes/spawn.ts";
import type { ComparisonOptions } from "../compare.ts";
import type { LoadClient } from "../go-client.ts";
import type { Operation } from "../load.ts";
import type { Activities, Intervals } from "./probe.ts";

const SAMPLE_INTERVAL_MS = 2;

const CAUSES = {
  running: "event loop on a CPU",
  runnable: "event loop waiting for a CPU",
  gc: "garbage collection pause",
  wal: "WAL write in flight",
  snapshot: "snapshot in progress",
} as const;

type Cause = keyof typeof CAUSES;
type NodeTrace = Readonly<Record<Cause, Intervals>>;

export interface TailRow {
  readonly operation: Operation;
  readonly clients: number;
  /** The mean milliseconds per request, for the slowest 1 % and for those around the median. */
  readonly slowest: Readonly<Record<string, number>>;
  readonly typical: Readonly<Record<string, number>>;
}

export async function measureTail(
  directory: string,
  client: LoadClient,
  options: ComparisonOptions,
  log: (line: string) => void,
): Promise<TailRow[]> {
  const probeFile = join(directory, "probe");
  process.env["TAIL_PROBE_FILE"] = probeFile;
  process.env["NODE_OPTIONS"] = `--import=${new URL("probe.ts", import.meta.url).href}`;
  const cluster = await startCluster(3, { log: { level: "warn" } }, directory);
  const load = { addresses: cluster.addresses, valueBytes: 256, keys: 10_000 };
  const rows: TailRow[] = [];
  try {
    await cluster.leader();
    for (const operation of options.operations) {
      await client.run({ ...load, operation, clients: 256, seconds: options.warmUpSeconds });
      for (const clients of options.clients) {
        const stop = await startTracing(cluster, probeFile);
        const { seconds } = options;
        const { slowest, typical } = await client.run({ ...load, operation, clients, seconds });
        const traces = await stop();
        if (slowest === undefined || typical === undefined) {
          throw new Error("--tail: expected etcd's Go client as the load generator; install Go");
        }
        const means = { slowest: attribute(slowest, traces), typical: attribute(typical, traces) };
        rows.push({ operation, clients, ...means });
        log(`${`${operation}, ${clients} clients: mean ms`.padEnd(44)} slowest 1 %   typical`);
        for (const [name, ms] of Object.entries(means.slowest)) {
          const columns = [ms, means.typical[name]!].map((each) => each.toFixed(2).padStart(10));
          log(`  ${name.padEnd(43)} ${columns.join("")}`);
        }
      }
    }
  } finally {
    await cluster.close();
  }
  return rows;
}

/** Starts tracing all nodes. The returned function stops and returns the traces, leader first. */
async function startTracing(
  cluster: TestCluster,
  probeFile: string,
): Promise<() => Promise<NodeTrace[]>> {
  const leader = await cluster.leader();
  const members = [leader, ...cluster.members.filter((member) => member !== leader)];
  const samplers = members.map(({ process }) => createSchedulerSampler(process!.pid));
  const timer = setInterval(() => {
    for (const { sample } of samplers) sample();
  }, SAMPLE_INTERVAL_MS);
  return () => {
    clearInterval(timer);
    return Promise.all(
      samplers.map(async ({ pid, running, runnable }) => {
        const file = `${probeFile}-${pid}`;
        process.kill(pid, "SIGUSR2");
        const text = await eventually("the node's trace", async () => readFileSync(file, "utf8"));
        rmSync(file);
        return { running, runnable, ...(JSON.parse(text) as Activities) };
      }),
    );
  };
}

interface SchedulerSampler extends Pick<NodeTrace, "running" | "runnable"> {
  readonly pid: number;
  readonly sample: () => void;
}

/** Samples the time that the main thread has spent on a CPU and in the run queue (sched-stats). */
function createSchedulerSampler(pid: number): SchedulerSampler {
  const read = (): number[] =>
    readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8").split(" ").map(Number);
  const series: [Intervals, Intervals] = [[], []];
  let previous = read();
  const sample = (): void => {
    const current = read();
    const now = performance.timeOrigin + performance.now();
    for (const [at, intervals] of series.entries()) {
      const ms = (current[at]! - previous[at]!) / 1e6;
      if (ms > 0) intervals.push([now - ms, now]);
    }
    previous = current;
  };
  return { pid, running: series[0], runnable: series[1], sample };
}

/** Returns the mean latency of the requests, and their mean overlap with each cause on each role. */
function attribute(requests: Intervals, [leader, ...followers]: NodeTrace[]): TailRow["slowest"] {
  const meanOverlap = (intervals: Intervals): number => {
    let sum = 0;
    for (const [start, end] of requests) {
      for (const [from, to] of intervals) {
        sum += Math.max(0, Math.min(end, to) - Math.max(start, from));
      }
    }
    return sum / requests.length;
  };
  const means: Record<string, number> = { latency: meanOverlap([[0, Infinity]]) };
  for (const [cause, name] of Object.entries(CAUSES) as [Cause, string][]) {
    means[`leader: ${name}`] = meanOverlap(leader![cause]);
    const all = followers.flatMap((trace) => trace[cause]);
    means[`a follower: ${name}`] = meanOverlap(all) / followers.length;
  }
  return means;
}
