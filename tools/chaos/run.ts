/**
 * One run of `pnpm chaos`: starts the nodes and the workloads, injects the faults, heals them and
 * checks the results. main.ts starts this file in new namespaces.
 */
import { mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { print } from "../../test/support/command.ts";
import { enableAuth } from "./auth.ts";
import { injectFault } from "./nemesis.ts";
import { startChaosCluster, type ChaosCluster } from "./cluster.ts";
import { checkCluster, checkHistory } from "./checks.ts";
import type { Options } from "./options.ts";
import { scheduleFor } from "./plan-actions.ts";
import type { PlannedFault } from "./plan.ts";
import { WatchAndLockWorkload } from "./watch-lock-workload.ts";
import { RunLog } from "./run-log.ts";
import { RegisterWorkload } from "./register-workload.ts";
import { untilAllServe, untilLogStopsGrowing } from "./stores.ts";
import { printReport, summaryOf } from "./summary.ts";
import { UniqueWriteWorkload } from "./unique-write-workload.ts";

const START_TIMEOUT_MS = 60_000;
/** The time allowed after the schedule for unfinished recovery work, such as replacing a member. */
const HEAL_TIMEOUT_MS = 60_000;
const PROGRESS_MS_MIN = 5000;
const PROGRESS_LINES = 30;
const EXIT_INCONCLUSIVE = 2;

const stopping = stopOnSignals();
process.exit(
  await main(JSON.parse(process.argv[2] ?? "") as Options).catch((error: unknown) => {
    print(`inconclusive: ${(error as Error).stack ?? String(error)}`);
    return EXIT_INCONCLUSIVE;
  }),
);

async function main(options: Options): Promise<number> {
  const { seed, nodes } = options;
  const minutes = Math.round(scheduleFor(options).totalMs / 6000) / 10;
  const directory = resolve(options.out);
  mkdirSync(directory, { recursive: true });
  print(
    `seed ${seed}: injecting faults into ${nodes} nodes for ${minutes} min; press Ctrl-C to stop early`,
  );
  const runLog = new RunLog();
  const cluster = await startChaosCluster(directory, options, runLog);
  const startedMs = performance.now();
  const isLate = (): boolean =>
    performance.now() - startedMs > START_TIMEOUT_MS || stopping.aborted;
  const revision = await untilAllServe(cluster.clients, isLate);
  if (revision === null) {
    await cluster.stop();
    await cluster.close(true);
    print(`inconclusive: some nodes did not start serving; their logs are in ${directory}`);
    return EXIT_INCONCLUSIVE;
  }
  await enableAuth(cluster.anyNode, START_TIMEOUT_MS);
  await untilLogStopsGrowing(cluster.anyNode, isLate);
  runLog.begin();
  const registers = new RegisterWorkload(cluster.clients, seed, runLog.nowNs);
  const writers = new UniqueWriteWorkload(cluster, () =>
    runLog.availability.recordWrite(runLog.nowMs()),
  );
  const watchesAndLocks = new WatchAndLockWorkload(cluster.anyNode, Number(revision), nodes);
  cluster.recordQuorum();
  await runFaultSchedule(options, cluster, runLog, writers);
  const summary = summaryOf(runLog, registers, writers, watchesAndLocks);
  await Promise.all([registers.stop(), writers.stop(), watchesAndLocks.stop()]);
  print("All faults are healed. Checking the results.");
  const clusterVerdict = await checkCluster(cluster, registers, writers, watchesAndLocks);
  await cluster.stop();
  runLog.stop();
  const title = `chaos, seed ${seed}`;
  const history = await checkHistory(
    { title, note: summary.join("; "), directory },
    registers,
    runLog,
  );
  const finished = { options, directory, summary, runLog, verdicts: [clusterVerdict, history] };
  const code = printReport(finished);
  await cluster.close(code !== 0);
  return code;
}

/** Runs the fault schedule until it ends or a signal arrives, and then heals the network. */
async function runFaultSchedule(
  options: Options,
  cluster: ChaosCluster,
  runLog: RunLog,
  writers: UniqueWriteWorkload,
): Promise<void> {
  const { tracks, totalMs } = scheduleFor(options);
  const isOver = (): boolean => runLog.nowMs() > totalMs + HEAL_TIMEOUT_MS;
  const recordFault = (label: string): (() => void) => runLog.recordFault(label);
  const writeCount = (): number => writers.acknowledged.size;
  const context = { ...cluster, client: cluster.anyNode, writeCount, recordFault, isOver };
  const until = (atMs: number): Promise<unknown> =>
    setTimeout(Math.max(0, atMs - runLog.nowMs()), null, { signal: stopping }).catch(() => null);
  const followTrack = async (track: readonly PlannedFault[]): Promise<void> => {
    for (const { fromMs, untilMs, fault } of track) {
      await until(fromMs);
      // Use the actual start time, because the previous fault may have taken longer than planned.
      const beginMs = runLog.nowMs();
      if (stopping.aborted || beginMs >= totalMs) return;
      const active = await injectFault(fault, context);
      if (active === null) continue;
      const ended = recordFault(active.label);
      await until(Math.min(totalMs, beginMs + untilMs - fromMs));
      await active.end();
      ended();
    }
  };
  const everyMs = Math.max(PROGRESS_MS_MIN, totalMs / PROGRESS_LINES);
  const progress = setInterval(() => {
    const now = runLog.faults.filter(({ to }) => to === null).map(({ label }) => label);
    const seconds = Math.round(runLog.nowMs() / 1000);
    const count = writers.acknowledged.size;
    print(`${seconds} s: ${count} writes acknowledged; ${now.join(", ") || "no fault"}`);
  }, everyMs);
  await Promise.all(tracks.map(followTrack));
  await until(totalMs);
  clearInterval(progress);
  await cluster.network.heal();
}

/**
 * Returns an AbortSignal that aborts on the first SIGINT or SIGTERM, so that the run heals its
 * faults and checks the results. A second SIGINT or SIGTERM exits the process.
 */
function stopOnSignals(): AbortSignal {
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (controller.signal.aborted) process.exit(EXIT_INCONCLUSIVE);
      print("Stopping early: healing the faults, then checking the results so far.");
      controller.abort();
    });
  }
  return controller.signal;
}
