/** Implements `raftarium drill`: its modes, signals, report files and exit codes. */
import { once } from "node:events";
import { accessSync, constants, existsSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { constants as osConstants } from "node:os";
import { dirname, relative } from "node:path";
import { ignoreOutputErrors, onLauncherExit, printLine } from "@raftarium/system";
import { UsageError, runCommand, shellQuote } from "@raftarium/system/command-line";
import type { PlaygroundAssets } from "@raftarium/app-playground/assets";
import { STDOUT_FILE_NAME, parseDrillOptions, type DrillOptions } from "./options.ts";
import { requireExecutable } from "./process/environment.ts";
import { VIEWER_PORT, latestRecording, loadRecording, serveRecording } from "./recordings.ts";
import { formatJunit } from "./report/junit.ts";
import { createProgressDisplay, textStyleOf } from "./report/progress.ts";
import { EXIT_CODES, formatJson, verdictOf, type DrillReport } from "./report/report.ts";
import { formatConclusion, formatScenarioList } from "./report/text.ts";
import { recordingsDirectory, runSession } from "./session.ts";

/** The parts that differ between the installed package and a source checkout. */
export interface DrillDistribution {
  /** The command in instructions that the user can copy, such as `raftarium drill`. */
  readonly commandName: string;
  readonly assets: (report: (text: string) => void) => PlaygroundAssets;
}

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
type StopSignal = (typeof SIGNALS)[number];

/** The shutdown timeout after a signal. The watchdogs then kill the remaining processes. */
const SHUTDOWN_MS_MAX = 10_000;
/**
 * A signal that repeats within this time counts only once, because a launcher such as pnpm forwards
 * Ctrl-C to the drill, which has already received it.
 */
const REPEATED_SIGNAL_MS_MIN = 1_000;

const exitCodeOf = (signal: StopSignal): number => 128 + osConstants.signals[signal];

/** Runs the command, and exits once its output has been written. */
export async function drill(
  args: readonly string[],
  distribution: DrillDistribution,
): Promise<never> {
  ignoreOutputErrors();
  // Node.js would exit with 1, which means that the user's program has a bug.
  process.on("uncaughtException", (error) => {
    printLine(process.stderr, `The drill failed with an internal error: ${error.stack}`);
    process.exit(EXIT_CODES.inconclusive);
  });
  const exitCode = await runCommand(() => {
    const options = parseDrillOptions(args);
    if (options.list) {
      printLine(process.stdout, formatScenarioList(options.scenarios, textStyleOf(process.stdout)));
      return 0;
    }
    return options.open === undefined ? test(options, distribution) : open(options, distribution);
  });
  for (const stream of [process.stdout, process.stderr]) {
    await new Promise((resolve) => stream.write("", resolve));
  }
  process.exit(exitCode);
}

/** Returns a signal that aborts when the command must stop. Its reason is the `StopSignal`. */
function stopSignal(): AbortSignal {
  const controller = new AbortController();
  let firstMs = Infinity;
  function stop(signal: StopSignal): void {
    if (performance.now() - firstMs > REPEATED_SIGNAL_MS_MIN) process.exit(exitCodeOf(signal));
    firstMs = Math.min(firstMs, performance.now());
    setTimeout(() => process.exit(exitCodeOf(signal)), SHUTDOWN_MS_MAX).unref();
    controller.abort(signal);
  }
  for (const signal of SIGNALS) process.on(signal, () => stop(signal));
  onLauncherExit(() => {
    if (!controller.signal.aborted) stop("SIGHUP");
  });
  return controller.signal;
}

async function test(options: DrillOptions, distribution: DrillDistribution): Promise<number> {
  if (process.platform === "win32") {
    throw new UsageError("the drill needs POSIX signals, which Windows lacks; run it in WSL");
  }
  // Skip the check with `--setup`, because the setup command may create the executable.
  if (options.setup === undefined) requireExecutable(options.command[0] ?? "");
  for (const name of ["json", "junit", "recording"] as const) requireWritable(name, options[name]);

  const screen = [options.json, options.junit].includes(STDOUT_FILE_NAME)
    ? process.stderr
    : process.stdout;
  const progress = createProgressDisplay(screen, options.scenarios, options.repeat);
  if (options.note !== undefined) progress.note(options.note);
  const assets = distribution.assets((text) => progress.note(text));
  const signal = stopSignal();
  const report = await runSession({ options, assets, progress, signal }).finally(() =>
    progress.end(),
  );

  const openCommand = openCommandFor(report, distribution.commandName);
  screen.write(`\n${formatConclusion(report, openCommand, textStyleOf(screen))}\n`);
  const areWritten = [
    writeReport(options.json, formatJson(report)),
    writeReport(options.junit, formatJunit(report)),
  ].every(Boolean);
  const verdict = verdictOf(report);
  if (verdict === "failed") return EXIT_CODES.failed;
  if (signal.aborted) return exitCodeOf(signal.reason as StopSignal);
  return EXIT_CODES[areWritten ? verdict : "inconclusive"];
}

function openCommandFor({ recording }: DrillReport, commandName: string): string | null {
  if (recording === null) return null;
  const path = relative(".", recording);
  return `${commandName} --open ${shellQuote(path.startsWith("..") ? recording : path)}`;
}

/** Checks before the drill that an output file is writable, so that a bad path loses no result. */
function requireWritable(option: string, path: string | undefined): void {
  if (path === undefined || path === STDOUT_FILE_NAME) return;
  let problem: string | undefined;
  try {
    mkdirSync(dirname(path), { recursive: true });
    accessSync(existsSync(path) ? path : dirname(path), constants.W_OK);
    if (path === "") problem = "an empty name";
    else if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) problem = "a directory";
  } catch (error) {
    problem = (error as NodeJS.ErrnoException).code;
  }
  if (problem !== undefined) {
    throw new UsageError(
      `cannot write --${option} ${path}: expected a writable file, got ${problem}`,
    );
  }
}

/** Writes a report file. Returns false after printing an error if that fails. */
function writeReport(path: string | undefined, text: string): boolean {
  try {
    if (path === STDOUT_FILE_NAME) process.stdout.write(text);
    else if (path !== undefined) writeFileSync(path, text);
    return true;
  } catch (error) {
    printLine(process.stderr, `cannot write ${path}: ${(error as Error).message}`);
    return false;
  }
}

/** Serves a recording until the command is interrupted. */
async function open(options: DrillOptions, distribution: DrillDistribution): Promise<number> {
  const assets = distribution.assets((text) => printLine(process.stderr, text));
  const path =
    typeof options.open === "string" ? options.open : latestRecording(recordingsDirectory(assets));
  const recording = await loadRecording(path);
  const port = options.port ?? VIEWER_PORT;
  const webUi = await assets.page(port);
  const signal = stopSignal();
  const server = await serveRecording(recording, webUi, port).catch((error: Error) => {
    throw new UsageError(error.message, { cause: error });
  });
  printLine(process.stdout, `The recording ${path} is at ${server.address} until Ctrl-C`);
  if (server.port !== VIEWER_PORT) {
    printLine(process.stdout, `In the report's links, replace ${VIEWER_PORT} with ${server.port}.`);
  }
  if (!signal.aborted) await once(signal, "abort");
  await server.close();
  return 0;
}
