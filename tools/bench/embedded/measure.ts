/** Measures three embedded nodes, and three nodes of hashicorp/raft in alternating rounds. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "../../../test/e2e/processes/ports.ts";
import { eventually } from "../../../test/e2e/processes/spawn.ts";
import { cpuTimeUs } from "../node-stats.ts";

interface Load {
  /** 0 requests only a report. */
  readonly inFlight: number;
  readonly seconds: number;
  readonly commandBytes: number;
}

interface Report {
  readonly isLeader: boolean;
  readonly count: number;
  readonly errors: number;
  readonly seconds: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** The resident memory that the process has gained since just before it loaded the library. */
  readonly addedMb?: number;
}

const execute = promisify(execFile);

const COMMAND_BYTES = 256;
const STATUS: Load = { inFlight: 0, seconds: 0, commandBytes: COMMAND_BYTES };
/** V8 returns the memory of startup only after some idle time. */
const SETTLING_MS = 30_000;
const IDLE_MS = 30_000;

type Log = (line: string) => void;

export interface EmbeddedOptions {
  readonly clients: readonly number[];
  readonly seconds: number;
  readonly rounds: number;
  readonly warmUpSeconds: number;
}

interface Round {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The CPU time of all three processes for each proposal. */
  readonly cpuUs: number;
}

/** Compares the throughput of proposals at the leader, the only node where hashicorp/raft takes them. */
export async function measureEmbedded(directory: string, options: EmbeddedOptions, log: Log) {
  const [ourCommand, theirCommand] = [await buildLibrary(directory), await buildGo(directory, log)];
  await using ours = await startWorkers(ourCommand, join(directory, "raftarium"));
  await using theirs = theirCommand && (await startWorkers(theirCommand, join(directory, "go")));
  const clusters = theirs === null ? [ours] : [ours, theirs];
  for (const cluster of clusters) await runRound(cluster, 64, options.warmUpSeconds);
  const rows = [];
  for (const inFlight of options.clients) {
    const rounds = new Map(clusters.map((cluster) => [cluster, [] as Round[]]));
    for (let round = 0; round < options.rounds; round += 1) {
      for (const cluster of round % 2 === 0 ? clusters : clusters.toReversed()) {
        rounds.get(cluster)!.push(await runRound(cluster, inFlight, options.seconds));
      }
    }
    const [ourRounds = [], theirRounds = []] = rounds.values();
    const ratios = theirRounds.map(({ perSecond }, at) => ourRounds[at]!.perSecond / perSecond);
    const row = {
      inFlight,
      raftarium: median(ourRounds, ({ perSecond }) => perSecond),
      hashicorp: median(theirRounds, ({ perSecond }) => perSecond),
      ratio: median(ratios, (ratio) => ratio),
    };
    log(
      `${inFlight} in flight${row.ratio ? `: ${row.ratio.toFixed(2)} times the throughput` : ""}`,
    );
    if (row.raftarium !== null) log(`  Raftarium       ${describe(row.raftarium)}`);
    if (row.hashicorp !== null) log(`  hashicorp/raft  ${describe(row.hashicorp)}`);
    rows.push(row);
  }
  return { rows };
}

/** Measures what an idle node adds to its host program, with the leader first. */
export async function measureEmbeddedIdle(directory: string, log: Log) {
  await using cluster = await startWorkers(await buildLibrary(directory), directory);
  log(`leaving the nodes idle for ${(SETTLING_MS + IDLE_MS) / 1000} s`);
  await sleep(SETTLING_MS);
  const leader = await cluster.leader();
  const workers = [leader, ...cluster.workers.filter((worker) => worker !== leader)];
  const before = workers.map(({ pid }) => cpuTimeUs(pid));
  await sleep(IDLE_MS);
  const figures = [];
  for (const [at, { pid, ask }] of workers.entries()) {
    const processorPercent = (cpuTimeUs(pid) - before[at]!) / IDLE_MS / 10;
    const { addedMb = Number.NaN, isLeader } = await ask(STATUS);
    const role = isLeader ? "leader" : "follower";
    log(
      `${role}: ${processorPercent.toFixed(2)} % of a core, ${addedMb.toFixed(0)} MB more memory`,
    );
    figures.push({ role, processorPercent, addedMb });
  }
  return figures;
}

/** Builds the library as it is published. Its host program runs without V8 flags. */
async function buildLibrary(directory: string): Promise<string[]> {
  const builder = join(import.meta.dirname, "../../../apps/raftarium/pack/programs.ts");
  await execute(process.execPath, [builder, join(directory, "dist")]);
  writeFileSync(join(directory, "dist/package.json"), '{ "type": "module" }');
  const library = pathToFileURL(join(directory, "dist/lib/server.js")).href;
  return [process.execPath, join(import.meta.dirname, "worker.mjs"), library];
}

async function buildGo(directory: string, log: Log): Promise<string[] | null> {
  const program = join(directory, "hashicorp");
  try {
    await execute("go", ["build", "-buildvcs=false", "-o", program, "."], {
      cwd: join(import.meta.dirname, "hashicorp"),
    });
    return [program];
  } catch (error) {
    log(`hashicorp/raft is not measured, because it cannot be built: ${(error as Error).message}`);
    return null;
  }
}

type Cluster = Awaited<ReturnType<typeof startWorkers>>;

async function startWorkers([program = "", ...args]: readonly string[], directory: string) {
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`).join(",");
  const workers = ["1", "2", "3"].map((id) => {
    const child = spawn(program, [...args, id, addresses, join(directory, id)], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const ask = async (load: Load): Promise<Report> => {
      child.stdin.write(`${JSON.stringify(load)}\n`);
      const line = await lines.next();
      if (line.done === true) throw new Error(`expected a report from ${program}, but it exited`);
      return JSON.parse(line.value) as Report;
    };
    return { pid: child.pid!, ask, exited: once(child, "exit"), end: () => child.stdin.end() };
  });
  return {
    workers,
    leader: () =>
      eventually("a leader", async () => {
        const reports = await Promise.all(workers.map(({ ask }) => ask(STATUS)));
        return workers[reports.findIndex(({ isLeader }) => isLeader)];
      }),
    async [Symbol.asyncDispose]() {
      for (const { end } of workers) end();
      await Promise.all(workers.map(({ exited }) => exited));
    },
  };
}

async function runRound(cluster: Cluster, inFlight: number, seconds: number): Promise<Round> {
  const leader = await cluster.leader();
  const cpuUs = (): number => cluster.workers.reduce((sum, { pid }) => sum + cpuTimeUs(pid), 0);
  const beforeUs = cpuUs();
  const report = await leader.ask({ inFlight, seconds, commandBytes: COMMAND_BYTES });
  const { count, errors, p50Ms = Number.NaN, p99Ms = Number.NaN } = report;
  if (errors > 0) throw new Error(`expected every proposal to succeed, but ${errors} failed`);
  return { perSecond: count / report.seconds, p50Ms, p99Ms, cpuUs: (cpuUs() - beforeUs) / count };
}

function median<Item>(items: readonly Item[], valueOf: (item: Item) => number): Item | null {
  const sorted = items.toSorted((left, right) => valueOf(left) - valueOf(right));
  return sorted[Math.floor(items.length / 2)] ?? null;
}

function describe({ perSecond, p50Ms, p99Ms, cpuUs }: Round): string {
  const rate = Math.round(perSecond).toLocaleString("en-US").padStart(7);
  return `${rate}/s, p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms, ${cpuUs.toFixed(0)} µs of CPU time each`;
}
