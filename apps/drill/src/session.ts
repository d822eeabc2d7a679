/** Sets up a drill's cluster and processes, runs the scenarios, and tears everything down. */
import { once } from "node:events";
import { join, resolve } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { UsageError } from "@raftarium/system/command-line";
import type { Assets } from "@raftarium/app-playground/assets";
import { nowUs } from "@raftarium/app-playground/base/clock";
import { startPlayground, type Playground } from "@raftarium/app-playground/playground";
import type { DrillOptions } from "./options.ts";
import { environmentFor, expandPlaceholders } from "./process/environment.ts";
import { runSetup, startLoad, type Load } from "./process/hooks.ts";
import { createLauncher, type Launcher } from "./process/launcher.ts";
import { OutputLog } from "./process/output-log.ts";
import { ProgramProcess } from "./process/program.ts";
import { createLinker, nextRecordingPath, saveRecording } from "./recordings.ts";
import type { Progress } from "./report/progress.ts";
import type { Report } from "./report/report.ts";
import { runScenarios, type Results } from "./run-loop.ts";
import { createDrill } from "./scenarios/index.ts";

/** Limits the time for the nodes to start and elect a leader. */
const CLUSTER_START_MS_MAX = 120_000;

export interface SessionContext {
  readonly options: DrillOptions;
  readonly assets: Assets;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

/** Returns the directory for the recordings of drills without `--recording`. */
export const recordingsDirectory = ({ freshDir }: Assets): string => join(freshDir, "drills");

/**
 * Runs a drill. Any failure, and an interruption, becomes a problem in the report.
 *
 * @throws UsageError if the program cannot be executed.
 */
export async function runSession(context: SessionContext): Promise<Report> {
  const { options, progress, signal } = context;
  const startedAt = new Date().toISOString();
  const startedMs = performance.now();
  const results: Results = { profile: null, rows: [], problems: [] };
  const launcher = createLauncher();
  const ended = new AbortController();
  let playground: Playground | null = null;
  let recording: string | null = null;
  const addProblem = (message: string) => results.problems.push({ message, output: [] });

  try {
    progress.status("starting the cluster");
    playground = await startCluster(context);
    await untilReady(playground, signal);
    const running = { ...context, signal: AbortSignal.any([signal, ended.signal]) };
    await drillProgram(running, playground, launcher, results);
  } catch (error) {
    if (error instanceof UsageError && results.rows.length === 0) throw error;
    if (signal.aborted) addProblem("The drill was interrupted.");
    else addProblem(`The drill could not continue: ${ConnectError.from(error).rawMessage}`);
  } finally {
    ended.abort();
    progress.status("stopping the program and the cluster");
    // The recording ends before the program does, so that it shows the last state of the test.
    if (playground !== null && results.profile !== null) {
      recording = await save(playground, context).catch((error: Error) => {
        progress.note(`The recording could not be saved: ${error.message}`);
        return null;
      });
    }
    await launcher.close();
    await playground?.close();
  }
  const { command, strict, repeat } = options;
  const durationMs = Math.round(performance.now() - startedMs);
  return { command, strict, repeat, startedAt, durationMs, recording, ...results };
}

function startCluster({ options, assets, progress }: SessionContext): Promise<Playground> {
  return startPlayground(
    {
      nodes: options.nodes,
      port: options.port ?? 0,
      dataDir: null,
      speed: 1,
      leaseReads: false,
      prefer: null,
      listen: null,
      allowOrigin: [],
      keepRunning: false,
      dev: false,
      isUnattended: true,
      report: (text) => progress.note(text),
    },
    () => assets,
  );
}

async function untilReady(playground: Playground, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  const stopped = AbortSignal.any([signal, AbortSignal.timeout(CLUSTER_START_MS_MAX)]);
  await Promise.race([playground.ready, once(stopped, "abort")]);
  if (stopped.aborted) {
    throw new Error(`the cluster did not start within ${CLUSTER_START_MS_MAX / 1000} s`);
  }
}

async function drillProgram(
  { options, progress, signal }: SessionContext,
  playground: Playground,
  launcher: Launcher,
  results: Results,
): Promise<void> {
  const { stream } = playground;
  const endpoints = playground.cluster.processes().map(({ address }) => address);
  const expand = (argument: string): string => expandPlaceholders(argument, endpoints);
  const env = environmentFor(endpoints);
  const hooks = { launcher, env, signal };
  progress.note(`The cluster is at ${endpoints.join(",")}. Watch it at ${playground.address}`);

  if (options.setup !== undefined) {
    progress.status("running the --setup command");
    const problem = await runSetup(expand(options.setup), hooks);
    if (problem !== null) return void results.problems.push(problem);
  }
  const output = new OutputLog(nowUs, ({ stream: name, text }) => {
    stream.emit(0, 1, { kind: "program-output", clientId: program.clientId(), stream: name, text });
    if (options.verbose) progress.note(`| ${text}`);
  });
  const program: ProgramProcess = new ProgramProcess(
    launcher,
    options.command.map(expand),
    env,
    output,
    // Without this line, the output of the new process would look like a recovery of the old one.
    () => {
      const [clientId, text] = [program.clientId(), "[The drill restarts the program.]"];
      stream.emit(0, 1, { kind: "program-output", clientId, stream: "stderr", text });
    },
  );
  const drill = createDrill({
    playground,
    program,
    progress: (text) => progress.status(text),
    signal,
    recoveryMs: options.wait * 1000,
    writesProbes: options.probes,
  });
  const loads: Load[] = [];
  try {
    await runScenarios(
      {
        drill,
        program,
        output,
        progress,
        scenarios: options.scenarios,
        repeat: options.repeat,
        connectTimeoutMs: options.connectTimeout * 1000,
        begunUs: stream.begunUs,
        linkTo: createLinker(stream),
        nowUs,
        onSpawned() {
          if (options.load !== undefined) loads.push(startLoad(expand(options.load), hooks));
        },
      },
      results,
    );
    results.problems.push(...loads.flatMap((load) => load.problem() ?? []));
  } finally {
    drill.close();
  }
}

async function save({ stream }: Playground, { options, assets }: SessionContext): Promise<string> {
  const path = resolve(options.recording ?? nextRecordingPath(recordingsDirectory(assets)));
  await saveRecording(stream, path);
  return path;
}
