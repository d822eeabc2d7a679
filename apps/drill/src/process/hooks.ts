/** Runs the shell commands of `--setup`, `--ready`, `--check` and `--load`. */
import { setTimeout } from "node:timers/promises";
import { nowUs } from "@raftarium/system/event-loop";
import type { CommandLauncher } from "./launcher.ts";
import { OutputLog } from "./output-log.ts";

const SETUP_SECONDS_MAX = 120;
const RETRY_PAUSE_MS = 1_000;
const LONG_RUN_MS = 10_000;
/** Most runtimes print an error's message above its stack trace. */
const EXCERPT_LINES = 40;

export interface HookContext {
  readonly launcher: CommandLauncher;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

/** A failure that keeps the drill from reaching a verdict, with the output that explains it. */
export interface DrillProblem {
  readonly message: string;
  readonly output: readonly string[];
}

/** Returns the last lines that a command has printed since `fromUs`. */
export function lastOutputLines(output: OutputLog, fromUs = 0): readonly string[] {
  const lines = output.between(fromUs).slice(-EXCERPT_LINES);
  return lines.map(({ text }) => text);
}

/** Runs the setup command to its end. Returns null if it succeeded. */
export async function runSetup(
  command: string,
  context: HookContext,
): Promise<DrillProblem | null> {
  const { launcher, env, signal } = context;
  const output = new OutputLog(nowUs);
  const job = await launcher.start(["/bin/sh", "-c", command], env, output);
  const timeout = setTimeout(SETUP_SECONDS_MAX * 1000, null, { signal, ref: false });
  const exit = await Promise.race([job.exited, timeout]);
  await job.stop();
  if (exit?.code === 0) return null;
  const message =
    exit === null
      ? `The --setup command did not finish within ${SETUP_SECONDS_MAX} s. Use --load for a command that keeps running.`
      : `The --setup command failed (${exit.cause}).`;
  return { message, output: lastOutputLines(output) };
}

/** Runs a command until it succeeds or `context.signal` aborts. Returns null on success. */
export async function awaitSuccess(
  option: "ready" | "check",
  command: string,
  context: HookContext,
  seconds: number,
): Promise<DrillProblem | null> {
  const { launcher, env, signal } = context;
  const deadlineMs = performance.now() + seconds * 1000;
  for (;;) {
    const output = new OutputLog(nowUs);
    const job = await launcher.start(["/bin/sh", "-c", command], env, output);
    const limitMs = Math.max(deadlineMs - performance.now(), RETRY_PAUSE_MS);
    const exit = await Promise.race([
      job.exited,
      setTimeout(limitMs, null, { signal, ref: false }),
    ]).catch(() => null);
    await job.stop();
    signal.throwIfAborted();
    if (exit?.code === 0) return null;
    if (performance.now() >= deadlineMs) {
      const advice =
        option === "ready" ? " Raise --connect-timeout if the program starts slowly." : "";
      const message = `The --${option} command did not succeed within ${seconds} s (${exit?.cause ?? "it was still running"}).${advice}`;
      return { message, output: lastOutputLines(output) };
    }
    await setTimeout(RETRY_PAUSE_MS, null, { signal });
  }
}

export interface LoadCommand {
  /** Returns a problem if every run of the command has failed, so that there was no load. */
  problem(): DrillProblem | null;
  /** Returns a note if the command has worked, but has failed in most runs and most of the time. */
  note(): string | null;
}

/** Runs the load command repeatedly until `signal` aborts. Failures are normal during a fault. */
export function startLoadCommand(
  command: string,
  { launcher, env, signal }: HookContext,
): LoadCommand {
  let failure: DrillProblem | null = null;
  let hasWorked = false;
  const startedMs = performance.now();
  let runCount = 0;
  const failed = { count: 0, durationMs: 0, lastCause: "" };

  async function repeat(): Promise<never> {
    for (;;) {
      const output = new OutputLog(nowUs);
      const job = await launcher.start(["/bin/sh", "-c", command], env, output);
      const runStartedMs = performance.now();
      // A command that keeps running, such as a load generator, counts as working.
      const longRun = globalThis.setTimeout(() => (hasWorked = true), LONG_RUN_MS).unref();
      const { code, cause } = await job.exited;
      clearTimeout(longRun);
      await job.stop();
      signal.throwIfAborted();
      hasWorked ||= code === 0;
      runCount += 1;
      const runMs = performance.now() - runStartedMs;
      if (code !== 0 && runMs < LONG_RUN_MS) {
        failed.count += 1;
        failed.durationMs += runMs + RETRY_PAUSE_MS;
        failed.lastCause = cause;
      }
      const message = `The --load command failed every time (${cause}).`;
      failure = { message, output: lastOutputLines(output) };
      await setTimeout(RETRY_PAUSE_MS, null, { signal });
    }
  }
  repeat().catch((error: Error) => {
    if (signal.aborted) return;
    hasWorked = false;
    failure = { message: `The --load command could not be started: ${error.message}`, output: [] };
  });
  return {
    problem: () => (hasWorked ? null : failure),
    note() {
      const isMostOfTime = failed.durationMs > (performance.now() - startedMs) / 2;
      if (!hasWorked || failed.count <= runCount / 2 || !isMostOfTime) return null;
      return `The --load command failed in ${failed.count} of ${runCount} runs (${failed.lastCause}), so the program may have had little load. Check that it succeeds repeatedly without a fault.`;
    },
  };
}
