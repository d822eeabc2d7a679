/**
 * Measures how a lagging follower affects the cluster's throughput: one that missed 100,000 entries
 * and catches up from a snapshot, and one that is paused for a minute.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { ObserverService } from "@raftarium/protocol/observer";
import type { Member, TestCluster } from "../../test/e2e/processes/cluster.ts";
import { retryOn } from "../../test/e2e/processes/spawn.ts";
import { quantile, runLoad } from "./load.ts";
import { appliedIndex, residentMb } from "./node-stats.ts";

const ENTRIES = 100_000;
const CLIENTS = 256;
/**
 * The number of times that a follower's catch-up is measured. A catch-up is so short that other
 * activity on the host would distort a single measurement.
 */
const CATCH_UP_TRIALS = 3;
const INTERVAL_SECONDS = 5;
const PAUSE_SECONDS = 60;
/** How long to run the CPU-bound process that serves as the control measurement. */
const BUSY_MS = 2000;
/** How long the baseline is measured after the catch-up, with all nodes running. */
const BASELINE_MS = 10_000;
/** The maximum lag, in entries, at which a follower under load counts as caught up. */
const LAG_ENTRIES_MAX = 2_000;

type Log = (line: string) => void;

export async function measureFollowers(cluster: TestCluster, log: Log) {
  await load(await cluster.leader(), INTERVAL_SECONDS);
  const catchUps: Awaited<ReturnType<typeof measureCatchUp>>[] = [];
  while (catchUps.length < CATCH_UP_TRIALS) catchUps.push(await measureCatchUp(cluster, log));
  const kept = median(catchUps.map((catchUp) => catchUp.kept));
  log(
    `while a follower caught up, the cluster kept ${percent(kept)} of its throughput (median of ${CATCH_UP_TRIALS})`,
  );
  return { catchUps, kept, paused: await measurePause(cluster, log) };
}

const WORKLOAD = { operation: "put", clients: CLIENTS, valueBytes: 256, keys: 10_000 } as const;

/** Runs the load and returns the acknowledged puts per second. */
async function load({ address }: Member, seconds: number): Promise<number> {
  return (await runLoad({ ...WORKLOAD, addresses: [address], seconds })).operationsPerSecond;
}

const applied = ({ client }: Member): Promise<number> => appliedIndex(client);

/** Returns any node that is not the leader. */
async function followerOf(cluster: TestCluster): Promise<Member> {
  const leader = await cluster.leader();
  return cluster.members.find((member) => member !== leader) as Member;
}

const median = (values: readonly number[]): number => quantile(values, 0.5);

async function measureCatchUp(cluster: TestCluster, log: Log) {
  const leader = await cluster.leader();
  const follower = await followerOf(cluster);
  const diedAt = await applied(leader);
  await cluster.kill(follower.id);
  let responses = 0;
  const stopLoad = new AbortController();
  const loading = runLoad({
    ...WORKLOAD,
    addresses: [leader.address],
    seconds: Number.POSITIVE_INFINITY,
    signal: stopLoad.signal,
    onResponse: () => {
      responses += 1;
    },
  });
  const sample = (): Sample => ({ atMs: performance.now(), responses });

  await until("the load to start", () => responses > 1000);
  const killed = sample();
  await until("the follower to miss enough entries", async () => {
    return (await applied(leader)) >= diedAt + ENTRIES;
  });
  const entriesMissed = (await applied(leader)) - diedAt;
  const bySnapshot = (await firstIndex(leader)) > diedAt + LAG_ENTRIES_MAX;
  const missing = sample();
  await busyProcess();
  const started = sample();
  cluster.start(follower.id);
  await until("the follower to respond", async () => (await applied(follower)) >= 0);
  const responding = sample();
  await until("the follower to catch up", async () => {
    return (await applied(follower)) + LAG_ENTRIES_MAX > (await applied(leader));
  });
  const caughtUp = sample();
  await sleep(BASELINE_MS);
  const end = sample();
  stopLoad.abort();
  await loading;
  const down = perSecond(killed, missing);
  const afterward = perSecond(caughtUp, end);
  const figures = {
    entriesMissed,
    bySnapshot,
    startingSeconds: (responding.atMs - started.atMs) / 1000,
    catchingUpSeconds: (caughtUp.atMs - responding.atMs) / 1000,
    /** Acknowledged puts per second in each phase of one continuous load run. */
    puts: {
      down,
      starting: perSecond(started, responding),
      catchingUp: perSecond(responding, caughtUp),
      afterward,
    },
    /**
     * The throughput from the follower's restart until it caught up, relative to the throughput
     * afterward.
     */
    kept: perSecond(started, caughtUp) / afterward,
    /**
     * The relative throughput while an unrelated CPU-bound process runs. This control shows how
     * much of the throughput loss is due to sharing a host.
     */
    beside: perSecond(missing, started) / down,
  };
  const puts = Object.entries(figures.puts).map(([when, each]) => `${when} ${each.toFixed(0)}/s`);
  log(
    `the follower missed ${entriesMissed} entries, started in ${figures.startingSeconds.toFixed(1)} s ` +
      `and caught up in ${figures.catchingUpSeconds.toFixed(1)} s ` +
      `${bySnapshot ? "from a snapshot" : "WITHOUT a snapshot"}; puts: ${puts.join(", ")} ` +
      `(throughput kept: ${percent(figures.kept)}; next to a CPU-bound process: ${percent(figures.beside)})`,
  );
  return figures;
}

function busyProcess(): Promise<unknown> {
  const program = `const until = Date.now() + ${BUSY_MS}; while (Date.now() < until);`;
  const child = spawn(process.execPath, ["-e", program], { stdio: "ignore" });
  return once(child, "exit");
}

interface Sample {
  readonly atMs: number;
  readonly responses: number;
}

function perSecond(from: Sample, to: Sample): number {
  return ((to.responses - from.responses) / (to.atMs - from.atMs)) * 1000;
}

/** Polls until the condition holds. An error counts as false. */
async function until(description: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  await retryOn(
    /unavailable|deadline_exceeded/i,
    description,
    async () => ((await holds()) ? true : undefined),
    120_000,
  );
}

/** Returns the index of the first entry that is still in a node's log. */
async function firstIndex({ address }: Member): Promise<number> {
  const transport = createGrpcTransport({ baseUrl: `http://${address}` });
  for await (const { observations } of createClient(ObserverService, transport).observe({})) {
    for (const { body } of observations) {
      if (body.case !== "nodeView") continue;
      const found = Number(body.value.view?.firstIndex ?? 0n);
      // Leaving the loop cancels the stream, so that observations do not disturb the measurement.
      return found;
    }
  }
  throw new Error(`expected a view of ${address}, got none`);
}

const memoryOf = ({ process }: Member): number => residentMb(process?.pid ?? 0);

async function measurePause(cluster: TestCluster, log: Log) {
  const leader = await cluster.leader();
  const follower = await followerOf(cluster);
  const before: number[] = [];
  for (let interval = 0; interval < 3; interval += 1)
    before.push(await load(leader, INTERVAL_SECONDS));
  const beforeMb = memoryOf(leader);
  let mostMb = beforeMb;
  const paused: number[] = [];
  const until = performance.now() + PAUSE_SECONDS * 1000;
  follower.process?.child.kill("SIGSTOP");
  while (performance.now() < until) {
    paused.push(await load(leader, INTERVAL_SECONDS));
    mostMb = Math.max(mostMb, memoryOf(leader));
    log(
      `node ${follower.id} is paused: ${paused.at(-1)?.toFixed(0)} puts per second, ` +
        `the leader uses ${memoryOf(leader).toFixed(0)} MB`,
    );
  }
  const afterMb = memoryOf(leader);
  follower.process?.child.kill("SIGCONT");
  const [beforePerSecond, pausedPerSecond] = [median(before), median(paused)];
  const kept = pausedPerSecond / beforePerSecond;
  log(
    `paused for ${PAUSE_SECONDS} s: ${beforePerSecond.toFixed(0)} puts per second before, ` +
      `${pausedPerSecond.toFixed(0)} during the pause (${percent(kept)}); leader memory: ` +
      `${beforeMb.toFixed(0)} MB before, ${afterMb.toFixed(0)} MB at the end, ${mostMb.toFixed(0)} MB peak`,
  );
  return { beforePerSecond, pausedPerSecond, kept, beforeMb, afterMb, mostMb };
}

const percent = (part: number): string => `${(100 * part).toFixed(0)} %`;
