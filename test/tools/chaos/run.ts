/**
 * One run of `pnpm chaos`: starts the nodes and the workloads, injects the faults, heals them and
 * checks the results. main.ts starts this file in new namespaces.
 */
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { print } from "../../support/command.ts";
import { beginFault } from "./carry-faults.ts";
import { startChaosCluster, type ChaosCluster } from "./cluster.ts";
import { judgeCluster, judgeHistory } from "./judge.ts";
import type { Options } from "./options.ts";
import { plannedFor } from "./plan-actions.ts";
import type { PlannedFault } from "./plan.ts";
import { Programs } from "./programs.ts";
import { Record } from "./record.ts";
import { Sharers } from "./sharers.ts";
import { untilAllServe, untilQuiet } from "./stores.ts";
import { report, summaryOf } from "./summary.ts";
import { OnceWriters } from "./writers.ts";

const START_MS_MAX = 60_000;
/** The time allowed after the schedule for unfinished recovery work, such as replacing a member. */
const HEAL_MS_MAX = 60_000;
const PROGRESS_MS_MIN = 5000;
const PROGRESS_LINES = 30;
const NOT_JUDGED = 2;

const stopping = stopOnSignals();
process.exit(
  await main(JSON.parse(process.argv[2] ?? "") as Options).catch((error: unknown) => {
    print(`inconclusive: ${(error as Error).stack ?? String(error)}`);
    return NOT_JUDGED;
  }),
);

async function main(options: Options): Promise<number> {
  const { seed, nodes } = options;
  const minutes = Math.round(plannedFor(options).totalMs / 6000) / 10;
  const directory = resolve(options.out);
  mkdirSync(directory, { recursive: true });
  print(
    `seed ${seed}: injecting faults into ${nodes} nodes for ${minutes} min; press Ctrl-C to stop early`,
  );
  const record = new Record();
  const cluster = await startChaosCluster(directory, nodes, record);
  const startedMs = performance.now();
  const isLate = (): boolean => performance.now() - startedMs > START_MS_MAX || stopping.aborted;
  const revision = await untilAllServe(cluster.clients, isLate);
  if (revision === null) {
    await cluster.stop();
    await cluster.close(true);
    print(`inconclusive: some nodes did not start serving; their logs are in ${directory}`);
    return NOT_JUDGED;
  }
  await untilQuiet(cluster.anyNode, isLate);
  record.begin();
  const sharers = new Sharers(cluster.clients, seed, record.nowNs);
  const writers = new OnceWriters(cluster.clients, cluster.anyNode, () =>
    record.availability.wrote(record.nowMs()),
  );
  const programs = new Programs(cluster.anyNode, Number(revision), nodes);
  cluster.changed();
  await letFaultsCome(options, cluster, record, writers);
  const summary = summaryOf(record, sharers, writers, programs);
  await Promise.all([sharers.stop(), writers.stop(), programs.stop()]);
  print("All faults are healed. Checking the results.");
  const judged = await judgeCluster(cluster, sharers, writers, programs);
  await cluster.stop();
  record.stop();
  const title = `chaos, seed ${seed}`;
  const history = await judgeHistory(
    { title, note: summary.join("; "), directory },
    sharers,
    record,
  );
  const finished = { options, directory, summary, record, verdicts: [judged, history] };
  const code = report(finished);
  await cluster.close(code !== 0);
  return code;
}

/** Runs the fault schedule until it ends or a signal arrives, and then heals the network. */
async function letFaultsCome(
  options: Options,
  cluster: ChaosCluster,
  record: Record,
  writers: OnceWriters,
): Promise<void> {
  const { tracks, totalMs } = plannedFor(options);
  const isOver = (): boolean => record.nowMs() > totalMs + HEAL_MS_MAX;
  const log = (label: string): (() => void) => record.fault(label);
  const writeCount = (): number => writers.acknowledged.size;
  const place = { ...cluster, client: cluster.anyNode, writeCount, log, isOver };
  const until = (atMs: number): Promise<unknown> =>
    setTimeout(Math.max(0, atMs - record.nowMs()), null, { signal: stopping }).catch(() => null);
  const followTrack = async (track: readonly PlannedFault[]): Promise<void> => {
    for (const { fromMs, untilMs, fault } of track) {
      await until(fromMs);
      // The previous fault may have taken longer than planned.
      const beginMs = record.nowMs();
      if (stopping.aborted || beginMs >= totalMs) return;
      const begun = await beginFault(fault, place);
      if (begun === null) continue;
      const ended = log(begun.label);
      await until(Math.min(totalMs, beginMs + untilMs - fromMs));
      await begun.end();
      ended();
    }
  };
  const everyMs = Math.max(PROGRESS_MS_MIN, totalMs / PROGRESS_LINES);
  const progress = setInterval(() => {
    const now = record.faults.filter(({ to }) => to === null).map(({ label }) => label);
    const seconds = Math.round(record.nowMs() / 1000);
    const count = writers.acknowledged.size;
    print(`${seconds} s: ${count} writes acknowledged; ${now.join(", ") || "no fault"}`);
  }, everyMs);
  await Promise.all(tracks.map(followTrack));
  await until(totalMs);
  clearInterval(progress);
  await cluster.network.heal();
}

/**
 * Returns a signal that aborts on the first SIGINT or SIGTERM, so that the run heals and checks.
 * The second one exits the process.
 */
function stopOnSignals(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(NOT_JUDGED);
      print("Stopping early: healing the faults, then checking the results so far.");
      controller.abort();
    });
  }
  return controller.signal;
}
