/** Sets up a drill's cluster and processes, runs the scenarios, and tears everything down. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { UsageError } from "@raftarium/system/command-line";
import type { PlaygroundAssets } from "@raftarium/app-playground/assets";
import { startPlayground, type Playground } from "@raftarium/app-playground/playground";
import { nowUs } from "@raftarium/system/event-loop";
import { generateCertificates, type Certificates } from "./certificates.ts";
import { currentHostLoad, startHostLoadSampling } from "./host-load.ts";
import type { DrillOptions } from "./options.ts";
import { environmentFor, expandPlaceholders, type ClusterAccess } from "./process/environment.ts";
import {
  awaitSuccess,
  runSetup,
  startLoadCommand,
  type LoadCommand,
  type DrillProblem,
} from "./process/hooks.ts";
import { ProgramInstances } from "./process/instances.ts";
import { createCommandLauncher, type CommandLauncher } from "./process/launcher.ts";
import { OutputLog } from "./process/output-log.ts";
import { ProgramProcess } from "./process/program.ts";
import { createFindingUrlBuilder, nextRecordingPath, saveRecording } from "./recordings.ts";
import type { ProgressDisplay } from "./report/progress.ts";
import type { DrillReport } from "./report/report.ts";
import { runScenarios, type DrillResults } from "./run-loop.ts";
import { createDrill, enableAuth } from "./scenarios/index.ts";

/** Limits the time for the nodes to start and elect a leader. */
const CLUSTER_START_MS_MAX = 120_000;
/** The timeout of the `--ready` command, unless `--connect-timeout` is longer. */
const READY_SECONDS = 120;

export interface SessionContext {
  readonly options: DrillOptions;
  readonly assets: PlaygroundAssets;
  readonly progress: ProgressDisplay;
  readonly signal: AbortSignal;
  /** Receives the results so far, at the start and after each scenario. */
  readonly onResults: (report: DrillReport) => void;
}

/** Returns the directory for the recordings of drills without `--recording`. */
export const recordingsDirectory = ({ freshDir }: PlaygroundAssets): string =>
  join(freshDir, "drills");

/**
 * Runs a drill. Any failure, and an interruption, becomes a problem in the report.
 *
 * @throws UsageError if the program cannot be executed.
 */
export async function runSession(context: SessionContext): Promise<DrillReport> {
  const { options, progress, signal } = context;
  const startedAt = new Date().toISOString();
  const startedMs = performance.now();
  const results: DrillResults = { profile: null, rows: [], problems: [], notes: [] };
  const launcher = createCommandLauncher();
  const ended = new AbortController();
  let playground: Playground | null = null;
  let recording: string | null = null;
  const tlsDirectory = options.tls ? mkdtempSync(join(tmpdir(), "raftarium-drill-tls-")) : null;
  const meanLoad = startHostLoadSampling(ended.signal);
  const addProblem = (message: string) => results.problems.push({ message, output: [] });
  function reportSoFar(): DrillReport {
    const { command, strict, repeat } = options;
    const [durationMs, load] = [Math.round(performance.now() - startedMs), meanLoad()];
    return { command, strict, repeat, startedAt, durationMs, load, recording, ...results };
  }
  const publish = (): void => context.onResults(reportSoFar());

  try {
    publish();
    progress.status("starting the cluster");
    const certificates =
      tlsDirectory === null ? undefined : await generateCertificates(tlsDirectory);
    playground = await startCluster(context, certificates);
    await untilReady(playground, signal);
    if (options.user !== undefined) await enableAuth(playground.cluster, options.user);
    const access: ClusterAccess = {
      endpoints: playground.cluster.processes().map(({ address }) => address),
      tls: certificates && {
        cacert: certificates.caFile,
        cert: certificates.client.certFile,
        key: certificates.client.keyFile,
      },
      user: options.user,
    };
    const running = { ...context, signal: AbortSignal.any([signal, ended.signal]) };
    await drillProgram(running, playground, access, launcher, results, publish);
  } catch (error) {
    if (error instanceof UsageError && results.rows.length === 0) throw error;
    if (signal.aborted) addProblem("The drill was interrupted.");
    else addProblem(`The drill could not continue: ${ConnectError.from(error).rawMessage}`);
  } finally {
    ended.abort();
    progress.status("stopping the program and the cluster");
    // Save the recording before stopping the program, so that it ends with the test's last state.
    if (playground !== null && results.profile !== null) {
      recording = await save(playground, context).catch((error: Error) => {
        progress.note(`The recording could not be saved: ${error.message}`);
        return null;
      });
    }
    // The program may take longer to stop than a CI runner waits.
    publish();
    await launcher.close();
    await playground?.close();
    if (tlsDirectory !== null) rmSync(tlsDirectory, { recursive: true, force: true });
  }
  return reportSoFar();
}

function startCluster(
  { options, assets, progress }: SessionContext,
  certificates: Certificates | undefined,
): Promise<Playground> {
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
      peerTransport: "direct",
      nodeTls: certificates && { ...certificates.node, trustedCaFile: certificates.caFile },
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
  access: ClusterAccess,
  launcher: CommandLauncher,
  results: DrillResults,
  onScenarioEnded: () => void,
): Promise<void> {
  const { stream } = playground;
  const expand = (argument: string): string => expandPlaceholders(argument, access);
  const hooks = { launcher, env: environmentFor(access), signal };
  progress.note(
    `The cluster is at ${access.endpoints.join(",")}. Watch it at ${playground.address}`,
  );

  if (options.setup !== undefined) {
    progress.status("running the --setup command");
    const problem = await runSetup(expand(options.setup), hooks);
    if (problem !== null) return void results.problems.push(problem);
  }
  const emitOutput = (instance: number, name: "stdout" | "stderr", text: string): void => {
    const clientId = processes[instance]!.clientId();
    stream.emit(0, 1, { kind: "program-output", clientId, stream: name, text });
  };
  const output = new OutputLog(nowUs, ({ stream: name, text }, source) => {
    emitOutput(source, name, text);
    if (options.verbose) progress.note(`| ${text}`);
  });
  const accesses = Array.from({ length: options.instances }, (_, at) => ({
    ...access,
    instance: at + 1,
  }));
  const processes: readonly ProgramProcess[] = accesses.map((each, at) => {
    const argv = options.command.map((argument) => expandPlaceholders(argument, each));
    const sink = options.instances === 1 ? output : output.labeled(at, `[${each.instance}] `);
    // Without this line, the output of the new process would look like a recovery of the old one.
    const onRestart = () => emitOutput(at, "stderr", "[The drill restarts the program.]");
    return new ProgramProcess(launcher, argv, environmentFor(each), sink, onRestart);
  });
  const program = new ProgramInstances(processes);
  const seconds = { ready: Math.max(READY_SECONDS, options.connectTimeout), check: options.wait };
  async function awaitHook(option: "ready" | "check", stop = signal): Promise<DrillProblem | null> {
    const command = options[option];
    if (command === undefined) return null;
    progress.status(`waiting for the --${option} command to succeed`);
    for (const each of accesses) {
      const context = { launcher, env: environmentFor(each), signal: stop };
      const expanded = expandPlaceholders(command, each);
      const problem = await awaitSuccess(option, expanded, context, seconds[option]);
      if (problem !== null) return problem;
    }
    return null;
  }
  const drill = createDrill({
    playground,
    program,
    progress: (text) => progress.status(text),
    signal,
    awaitHook,
    hostLoad: currentHostLoad,
    recoveryMs: options.wait * 1000,
    outageMs: options.outage && options.outage * 1000,
    requiresEach: options.requiresEach,
    writesProbes: options.probes,
    probeKeys: options.probeKey?.map((key) => Buffer.from(key).toString("latin1")),
    probeValue: options.probeValue,
    user: options.user,
  });
  const loads: LoadCommand[] = [];
  try {
    await runScenarios(
      {
        drill,
        program,
        output,
        progress,
        scenarios: options.scenarios,
        requiresEach: options.requiresEach,
        instanceCount: options.instances,
        repeat: options.repeat,
        allowedKinds: options.allow ?? [],
        connectTimeoutMs: options.connectTimeout * 1000,
        begunUs: stream.begunUs,
        linkTo: createFindingUrlBuilder(stream),
        nowUs,
        signal,
        onScenarioEnded,
        onSpawned() {
          if (options.load !== undefined) loads.push(startLoadCommand(expand(options.load), hooks));
        },
      },
      results,
    );
    results.problems.push(...loads.flatMap((load) => load.problem() ?? []));
    results.notes.push(...loads.flatMap((load) => load.note() ?? []));
  } finally {
    drill.close();
  }
}

async function save({ stream }: Playground, { options, assets }: SessionContext): Promise<string> {
  const path = resolve(options.recording ?? nextRecordingPath(recordingsDirectory(assets)));
  await saveRecording(stream, path);
  return path;
}
