/**
 * What a follower costs the others: one that was down for 100,000 entries and catches up by
 * snapshot, and one that is paused for a minute.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { ObserverService } from "@raftarium/protocol/observer";
import type { Member, TestCluster } from "../../e2e/processes/cluster.ts";
import { eventually } from "../../e2e/processes/spawn.ts";
import { quantile, runLoad } from "./load.ts";
import { appliedIndex, residentMb } from "./processes.ts";

const ENTRIES = 100_000;
const CLIENTS = 256;
/** How often a follower goes down and comes back: that takes so short a time that what else the machine does shows. */
const RETURNS = 3;
const PIECE_SECONDS = 5;
const PAUSE_SECONDS = 60;
/** How long the process that only takes the processor does so. */
const BUSY_MS = 2000;
/** With all nodes up, for comparison. */
const AFTERWARDS_MS = 10_000;
/** Entries by which a follower may lag under load and still be called caught up. */
const BEHIND_MAX = 2_000;

type Say = (line: string) => void;

export async function measureFollowers(cluster: TestCluster, say: Say) {
  await load(await cluster.leader(), PIECE_SECONDS);
  const catchUps: Awaited<ReturnType<typeof measureCatchUp>>[] = [];
  while (catchUps.length < RETURNS) catchUps.push(await measureCatchUp(cluster, say));
  const kept = median(catchUps.map((catchUp) => catchUp.kept));
  say(`while a follower came back the others kept ${percent(kept)}, the median of ${RETURNS}`);
  return { catchUps, kept, paused: await measurePause(cluster, say) };
}

const SHAPE = { operation: "put", clients: CLIENTS, valueBytes: 256, keys: 10_000 } as const;

/** Acknowledged puts a second. */
async function load({ address }: Member, seconds: number): Promise<number> {
  return (await runLoad({ ...SHAPE, addresses: [address], seconds })).operationsPerSecond;
}

const applied = ({ client }: Member): Promise<number> => appliedIndex(client);

/** Some node that doesn't lead. */
async function followerOf(cluster: TestCluster): Promise<Member> {
  const leader = await cluster.leader();
  return cluster.members.find((member) => member !== leader) as Member;
}

const median = (values: readonly number[]): number => quantile(values, 0.5);

async function measureCatchUp(cluster: TestCluster, say: Say) {
  const leader = await cluster.leader();
  const follower = await followerOf(cluster);
  const diedAt = await applied(leader);
  await cluster.kill(follower.id);
  let answers = 0;
  const ending = new AbortController();
  const loading = runLoad({
    ...SHAPE,
    addresses: [leader.address],
    seconds: Number.POSITIVE_INFINITY,
    signal: ending.signal,
    onAnswer: () => {
      answers += 1;
    },
  });
  const mark = (): Mark => ({ atMs: performance.now(), answers });

  await until("the load is under way", () => answers > 1000);
  const killed = mark();
  await until("enough entries are missing", async () => {
    return (await applied(leader)) >= diedAt + ENTRIES;
  });
  const entriesMissed = (await applied(leader)) - diedAt;
  const bySnapshot = (await firstIndex(leader)) > diedAt + BEHIND_MAX;
  const missing = mark();
  await busyProcess();
  const started = mark();
  cluster.start(follower.id);
  await until("the follower answers", async () => (await applied(follower)) >= 0);
  const answering = mark();
  await until("the follower has caught up", async () => {
    return (await applied(follower)) + BEHIND_MAX > (await applied(leader));
  });
  const caughtUp = mark();
  await sleep(AFTERWARDS_MS);
  const end = mark();
  ending.abort();
  await loading;
  const down = perSecond(killed, missing);
  const afterwards = perSecond(caughtUp, end);
  const figures = {
    entriesMissed,
    bySnapshot,
    startingSeconds: (answering.atMs - started.atMs) / 1000,
    catchingUpSeconds: (caughtUp.atMs - answering.atMs) / 1000,
    /** Acknowledged a second, all in one run of the load. */
    puts: {
      down,
      starting: perSecond(started, answering),
      catchingUp: perSecond(answering, caughtUp),
      afterwards,
    },
    /** From its start until it had caught up, over afterwards, with all up. */
    kept: perSecond(started, caughtUp) / afterwards,
    /** Beside a process that only takes a processor: how much of the loss is the sharing of one machine. */
    beside: perSecond(missing, started) / down,
  };
  const puts = Object.entries(figures.puts).map(([when, each]) => `${when} ${each.toFixed(0)}/s`);
  say(
    `down for ${entriesMissed} entries; its process started in ${figures.startingSeconds.toFixed(1)} s ` +
      `and caught up in ${figures.catchingUpSeconds.toFixed(1)} s ` +
      `${bySnapshot ? "by snapshot" : "WITHOUT a snapshot"}; puts: ${puts.join(", ")} ` +
      `(kept ${percent(figures.kept)}; beside a busy process ${percent(figures.beside)})`,
  );
  return figures;
}

function busyProcess(): Promise<unknown> {
  const program = `const until = Date.now() + ${BUSY_MS}; while (Date.now() < until);`;
  const child = spawn(process.execPath, ["-e", program], { stdio: "ignore" });
  return once(child, "exit");
}

interface Mark {
  readonly atMs: number;
  readonly answers: number;
}

function perSecond(from: Mark, to: Mark): number {
  return ((to.answers - from.answers) / (to.atMs - from.atMs)) * 1000;
}

/** Asks again and again; an error counts as no. */
async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  await eventually(what, async () => ((await holds()) ? true : undefined), 120_000);
}

/** The first entry that a node's log still holds. */
async function firstIndex({ address }: Member): Promise<number> {
  const transport = createGrpcTransport({ baseUrl: `http://${address}` });
  for await (const { observations } of createClient(ObserverService, transport).observe({})) {
    for (const { body } of observations) {
      if (body.case !== "nodeView") continue;
      const found = Number(body.value.view?.firstIndex ?? 0n);
      // Leaving the loop ends the stream: nothing is sent any more while we measure.
      return found;
    }
  }
  throw new Error(`expected a view of ${address}, got none`);
}

const memoryOf = ({ process }: Member): number => residentMb(process?.pid ?? 0);

async function measurePause(cluster: TestCluster, say: Say) {
  const leader = await cluster.leader();
  const follower = await followerOf(cluster);
  const before: number[] = [];
  for (let piece = 0; piece < 3; piece += 1) before.push(await load(leader, PIECE_SECONDS));
  const beforeMb = memoryOf(leader);
  let mostMb = beforeMb;
  const paused: number[] = [];
  const until = performance.now() + PAUSE_SECONDS * 1000;
  follower.process?.child.kill("SIGSTOP");
  while (performance.now() < until) {
    paused.push(await load(leader, PIECE_SECONDS));
    mostMb = Math.max(mostMb, memoryOf(leader));
    say(
      `node ${follower.id} is paused: ${paused.at(-1)?.toFixed(0)} puts a second, ` +
        `the leader has ${memoryOf(leader).toFixed(0)} MB`,
    );
  }
  const afterMb = memoryOf(leader);
  follower.process?.child.kill("SIGCONT");
  const [beforePerSecond, pausedPerSecond] = [median(before), median(paused)];
  const kept = pausedPerSecond / beforePerSecond;
  say(
    `paused for ${PAUSE_SECONDS} s: ${beforePerSecond.toFixed(0)} puts a second before, ` +
      `${pausedPerSecond.toFixed(0)} meanwhile (${percent(kept)}); the leader's memory: ` +
      `${beforeMb.toFixed(0)} MB before, ${afterMb.toFixed(0)} MB at the end, ${mostMb.toFixed(0)} MB at most`,
  );
  return { beforePerSecond, pausedPerSecond, kept, beforeMb, afterMb, mostMb };
}

const percent = (part: number): string => `${(100 * part).toFixed(0)} %`;
