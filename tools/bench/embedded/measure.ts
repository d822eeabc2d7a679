/**
 * Measures three embedded nodes with each state machine interface, and three nodes of hashicorp/raft
 * in a tuned configuration with and without JSON commands and in the default one, in alternating rounds.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { freePorts } from "@raftarium/supervisor";
import { eventually } from "../../../test/e2e/processes/spawn.ts";
import type { Baseline } from "../baseline.ts";
import { buildGoProgram } from "../go-build.ts";
import { cpuTimeUs } from "../node-stats.ts";
import { formatRate, formatRatio, geometricMean, ratioOf, type Ratio } from "../ratio.ts";

interface Load {
  /** 0 requests only a report. */
  readonly inFlight: number;
  readonly seconds: number;
  readonly commandBytes: number;
  /** Ends the load early, after about this many proposals. */
  readonly countMax?: number;
  /** Requests `promotedBytes`. */
  readonly isProfiled?: boolean;
  /** Starts a new measurement of `stallMs`. */
  readonly measuresStalls?: boolean;
}

interface Report {
  readonly isLeader: boolean;
  readonly count: number;
  /** The error of each failed proposal. */
  readonly errors: readonly string[];
  /** The longest time for which the host has not run the event loop. Only our nodes report it. */
  readonly stallMs?: number;
  readonly seconds: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  /** The resident memory that the process has gained since just before it loaded the library. */
  readonly addedMb?: number;
  readonly heapMb?: number;
  /** The process's highest resident memory so far. */
  readonly peakMb?: number;
  /** The time from the last election to the first commit, or 0. Only `records` measures it. */
  readonly firstCommitMs?: number;
  /** The bytes that minor collections have moved to the old generation during the load. */
  readonly promotedBytes?: number;
}

const execute = promisify(execFile);

const COMMAND_BYTES = 256;
export const STATUS: Load = { inFlight: 0, seconds: 0, commandBytes: COMMAND_BYTES };
/** V8 returns the memory of startup only after some idle time. */
const SETTLING_MS = 30_000;
const IDLE_MS = 30_000;
/** V8 has optimized the code after this many proposals, and decided which literals to pretenure. */
const PROMOTION_LOAD: Load = { ...STATUS, inFlight: 64, seconds: 600, countMax: 60_000 };

/** With the default timing, a stall of this length can cost a leader its followers or its quorum. */
const STALL_MS_MIN = 200;
const ATTEMPTS_MAX = 5;

type Log = (line: string) => void;

export interface EmbeddedOptions {
  /** Compares with nodes that use Connect, instead of with hashicorp/raft. */
  readonly connect: boolean;
  readonly baselines: readonly Baseline[];
  /** The names of the clusters to measure. Defaults to all. */
  readonly only?: readonly string[];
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

const LABELS: Readonly<Record<string, string>> = {
  raftariumBytes: "Raftarium, byte-level",
  raftarium: "Raftarium",
  raftariumFollower: "Raftarium, follower",
  raftariumAll: "Raftarium, all nodes",
  raftariumSignal: "Raftarium, with signals",
  raftariumRecords: "Raftarium, large state",
  connect: "Raftarium, Connect",
  hashicorpJson: "hashicorp/raft, JSON",
  hashicorpTuned: "hashicorp/raft, tuned",
  hashicorp: "hashicorp/raft, default",
};
const labelOf = (name: string): string => LABELS[name] ?? name;

/** A cluster, and the nodes that propose. */
interface Subject {
  readonly name: string;
  readonly cluster: Cluster;
  readonly role: "leader" | "follower" | "all";
}
type Pair = readonly [ours: string, theirs: string];

/** The pairs of clusters that are compared, the main one first. The first two pairs do equal work. */
const COMPARISONS: readonly Pair[] = [
  ["raftarium", "hashicorpJson"],
  ["raftariumBytes", "hashicorpTuned"],
  ["raftarium", "hashicorp"],
  ["raftarium", "raftariumBytes"],
  ["raftarium", "connect"],
  ["raftariumFollower", "raftarium"],
  ["raftariumAll", "raftarium"],
  ["raftariumSignal", "raftarium"],
  ["raftariumRecords", "raftarium"],
];

/** Compares the throughput of proposals. hashicorp/raft takes them only at the leader. */
export async function measureEmbedded(directory: string, options: EmbeddedOptions, log: Log) {
  const ours = await buildLibrary(directory);
  const theirs = options.connect ? null : await buildGo(directory, log);
  await using clusters = new AsyncDisposableStack();
  const subjects: Subject[] = [];
  const start = async (
    name: string,
    command: readonly string[],
    role: Subject["role"] = "leader",
  ): Promise<void> => {
    if (options.only?.includes(name) === false) return;
    const cluster = await startWorkers(command, join(directory, `cluster-${subjects.length}`));
    subjects.push({ name, cluster: clusters.use(cluster), role });
  };
  await start("raftariumBytes", [...ours, "bytes"]);
  await start("raftarium", [...ours, "defined"]);
  await start("raftariumFollower", [...ours, "defined"], "follower");
  await start("raftariumAll", [...ours, "defined"], "all");
  await start("raftariumSignal", [...ours, "signal"]);
  await start("raftariumRecords", [...ours, "records"]);
  if (options.connect) await start("connect", [...ours, "connect"]);
  if (theirs !== null) {
    await start("hashicorpJson", [...theirs, "json"]);
    await start("hashicorpTuned", [...theirs, "tuned"]);
    await start("hashicorp", [...theirs, "default"]);
  }
  const pairs = [...COMPARISONS];
  for (const { name, directory: checkout } of options.baselines) {
    const command = [
      ...(await buildLibrary(join(directory, "baselines", name), checkout)),
      "defined",
    ];
    await start(`${name}, leader`, command);
    await start(`${name}, follower`, command, "follower");
    await start(`${name}, all`, command, "all");
    pairs.push(
      ["raftarium", `${name}, leader`],
      ["raftariumFollower", `${name}, follower`],
      ["raftariumAll", `${name}, all`],
    );
  }
  const rows = [];
  for (const inFlight of options.clients) {
    // Each concurrency has its own batch sizes and hot code, so each row has its own warm-up.
    for (const subject of subjects)
      await runRepeatedRound(subject, inFlight, options.warmUpSeconds, log);
    const rounds = new Map(subjects.map(({ name }) => [name, [] as Round[]]));
    for (let round = 0; round < options.rounds; round += 1) {
      for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
        rounds
          .get(subject.name)!
          .push(await runRepeatedRound(subject, inFlight, options.seconds, log));
      }
    }
    rows.push(reportRow(inFlight, rounds, pairs, log));
  }
  return { rows };
}

function reportRow(
  inFlight: number,
  rounds: ReadonlyMap<string, readonly Round[]>,
  pairs: readonly Pair[],
  log: Log,
) {
  log(`${inFlight} in flight`);
  const means = [...rounds].map(([name, each]) => [name, meanOf(each)] as const);
  for (const [name, mean] of means) log(`  ${labelOf(name).padEnd(24)}${describe(mean)}`);
  const measured = pairs.filter((pair) => pair.every((name) => rounds.has(name)));
  const comparisons = measured.map(([ours, theirs]) => {
    const compare = (figure: keyof Round): Ratio =>
      ratioOf(valuesOf(rounds.get(ours)!, figure), valuesOf(rounds.get(theirs)!, figure));
    const [throughput, p99, cpu] = [compare("perSecond"), compare("p99Ms"), compare("cpuUs")];
    const ratios = `throughput ${formatRatio(throughput)}, p99 ${formatRatio(p99)}, CPU time ${formatRatio(cpu)}`;
    log(`  ${labelOf(ours)} to ${labelOf(theirs)}: ${ratios}`);
    return { ours, theirs, throughput, p99, cpu };
  });
  const ratio = comparisons.find(({ theirs }) => theirs === "hashicorp")?.throughput.value ?? null;
  return { inFlight, hashicorp: null, ...Object.fromEntries(means), ratio, comparisons };
}

/** Measures what an idle node adds to its host program, with the leader first. */
export async function measureEmbeddedIdle(directory: string, log: Log) {
  await using cluster = await startWorkers(
    [...(await buildLibrary(directory)), "defined"],
    directory,
  );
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

/** Returns the bytes that a leader promotes for each proposal. The load is a count, so the host hardly matters. */
export async function measurePromotedBytes(
  command: readonly string[],
  directory: string,
): Promise<number> {
  await using cluster = await startWorkers([...command, "defined"], directory);
  await (await cluster.leader()).ask(PROMOTION_LOAD);
  const leader = await cluster.leader();
  const report = await leader.ask({ ...PROMOTION_LOAD, isProfiled: true });
  if (report.errors.length > 0 || !report.isLeader)
    throw new Error(
      "expected one leader to commit every proposal, but it failed; use an idle host",
    );
  return report.promotedBytes! / report.count;
}

/** Builds the library as it is published. Its host program runs without V8 flags. */
export async function buildLibrary(
  directory: string,
  checkout = join(import.meta.dirname, "../../.."),
): Promise<string[]> {
  const builder = join(checkout, "apps/raftarium/pack/programs.ts");
  await execute(process.execPath, [builder, join(directory, "dist")]);
  writeFileSync(join(directory, "dist/package.json"), '{ "type": "module" }');
  return createWorkerCommand(join(directory, "dist"));
}

/** Returns the command for `startWorkers`, without the kind of worker. */
export function createWorkerCommand(dist: string): string[] {
  const library = pathToFileURL(join(dist, "lib/server.js")).href;
  return [process.execPath, join(import.meta.dirname, "worker.mjs"), library];
}

export function buildHashicorp(directory: string): Promise<string> {
  return buildGoProgram(join(import.meta.dirname, "hashicorp"), join(directory, "hashicorp"));
}

async function buildGo(directory: string, log: Log): Promise<string[] | null> {
  try {
    return [await buildHashicorp(directory)];
  } catch (error) {
    log(`hashicorp/raft is not measured, because it cannot be built: ${(error as Error).message}`);
    return null;
  }
}

type Cluster = Awaited<ReturnType<typeof startWorkers>>;

export async function startWorkers([program = "", ...args]: readonly string[], directory: string) {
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

export class FailedProposalsError extends Error {
  /** The longest stall of any node during the round. */
  readonly stallMs: number;

  constructor(errors: readonly string[], stallMs = 0) {
    const kinds = [...Map.groupBy(errors, String)].map(
      ([text, all]) => `${all.length} with "${text}"`,
    );
    super(`expected every proposal to succeed, but ${errors.length} failed: ${kinds.join(", ")}`);
    this.stallMs = stallMs;
  }
}

/** Repeats a round whose proposals fail at hashicorp/raft, or while the host stalls one of our nodes. */
export async function runRepeatedRound(
  subject: Subject,
  inFlight: number,
  seconds: number,
  log: Log,
): Promise<Round> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await runRound(subject, inFlight, seconds);
    } catch (error) {
      if (!(error instanceof FailedProposalsError)) throw error;
      const isPeer = subject.name.startsWith("hashicorp");
      const stall = isPeer
        ? ""
        : `; the host stalled a node for up to ${error.stallMs.toFixed(0)} ms`;
      const problem = `${labelOf(subject.name)}, ${inFlight} in flight: ${error.message}${stall}`;
      if (!isPeer && error.stallMs < STALL_MS_MIN)
        throw new Error(`${problem}, which does not explain that`, { cause: error });
      if (attempt === ATTEMPTS_MAX)
        throw new Error(`${problem}. The round failed ${attempt} times; use an idle host`, {
          cause: error,
        });
      log(`${problem}. The round is repeated.`);
    }
  }
}

export async function runRound(
  { cluster, role }: Omit<Subject, "name">,
  inFlight: number,
  seconds: number,
  commandBytes = COMMAND_BYTES,
): Promise<Round> {
  const askAll = (load: Load) => Promise.all(cluster.workers.map(({ ask }) => ask(load)));
  await askAll({ ...STATUS, measuresStalls: true });
  const leader = await cluster.leader();
  const followers = cluster.workers.filter((each) => each !== leader);
  const proposers = { leader: [leader], follower: [followers[0]!], all: [...followers, leader] }[
    role
  ].slice(0, inFlight);
  const cpuUs = (): number => cluster.workers.reduce((sum, { pid }) => sum + cpuTimeUs(pid), 0);
  const beforeUs = cpuUs();
  const reports = await Promise.all(
    proposers.map(({ ask }, at) => {
      const share = Math.ceil((inFlight - at) / proposers.length);
      return ask({ inFlight: share, seconds, commandBytes });
    }),
  );
  const errors = reports.flatMap((report) => report.errors);
  if (errors.length > 0) {
    const stallsMs = (await askAll(STATUS)).map(({ stallMs = 0 }) => stallMs);
    throw new FailedProposalsError(errors, Math.max(...stallsMs));
  }
  const count = reports.reduce((total, report) => total + report.count, 0);
  // With several proposers, the latencies are those of the slowest one.
  const max = (figure: "seconds" | "p50Ms" | "p99Ms"): number =>
    Math.max(...reports.map((report) => report[figure] ?? Number.NaN));
  return {
    perSecond: count / max("seconds"),
    p50Ms: max("p50Ms"),
    p99Ms: max("p99Ms"),
    cpuUs: (cpuUs() - beforeUs) / count,
  };
}

export function valuesOf(rounds: readonly Round[], figure: keyof Round): number[] {
  return rounds.map((round) => round[figure]);
}

function meanOf(rounds: readonly Round[]): Round {
  const mean = (figure: keyof Round): number => geometricMean(valuesOf(rounds, figure));
  return {
    perSecond: mean("perSecond"),
    p50Ms: mean("p50Ms"),
    p99Ms: mean("p99Ms"),
    cpuUs: mean("cpuUs"),
  };
}

function describe({ perSecond, p50Ms, p99Ms, cpuUs }: Round): string {
  const rate = formatRate(perSecond).padStart(9);
  return `${rate}, p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms, ${cpuUs.toFixed(0)} µs of CPU time each`;
}
