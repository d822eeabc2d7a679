/** A worker thread for simulations, under a watchdog that stops it if it is stuck. */
import { mkdtempSync, rm } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { Worker } from "node:worker_threads";
import { watchdogSecondsOf, type OverBudgetSeed } from "./budget.ts";
import type { InspectionRequest } from "./inspect.ts";
import type { SimulateCommandOptions } from "./options.ts";
import type { SeedSettings } from "./run-seed.ts";
import type { SequenceTask } from "./sequence/tasks.ts";
import { StoredStateError, type StoredStateReply } from "./stored-state.ts";

/** A message to a worker thread. */
export type WorkerTask =
  | { readonly kind: "check"; readonly path: string }
  | { readonly kind: "run"; readonly seed: number }
  | { readonly kind: "inspect"; readonly request: InspectionRequest }
  | SequenceTask
  | { readonly kind: "exit" };

/** A message from a worker thread. A task gets any number of progress messages and one result. */
export type WorkerReply =
  | StoredStateReply
  | { readonly kind: "progress"; readonly progress: string | null }
  | { readonly kind: "result"; readonly result: unknown };

/** The reason why a thread was stopped. */
export type StopReason = Pick<OverBudgetSeed, "budget" | "explanation">;

/**
 * Keep V8's hidden classes alive. Few simulation objects survive between seeds, and by default V8
 * drops a hidden class that was unused for two garbage collections, along with the optimized code
 * that depends on it.
 */
setFlagsFromString("--retain-maps-for-n-gc=1000000");
/**
 * Disable parallel garbage collection, because every core already runs a seed and the young
 * generation is too small to benefit.
 */
setFlagsFromString("--no-parallel-scavenge");
/**
 * Sets V8's semi-space size to 64 MB for threads started after this point. All allocations of one
 * seed then fit, and dead objects cost nothing to collect. With 16 MB, garbage collection takes
 * twice as long.
 */
setFlagsFromString("--min-semi-space-size=64");
setFlagsFromString("--max-semi-space-size=64");
/**
 * Halves V8's inlining budget, so there is less machine code to compile and to keep in the CPU
 * cache. This saves about 5% of the time on an idle host, and more on a busy one.
 */
setFlagsFromString("--max-inlined-bytecode-size-cumulative=400");

const WATCHDOG_INTERVAL_MS = 250;
/**
 * The watchdog counts CPU time, so that a busy host or a suspended process does not trigger it. A
 * blocked thread uses no CPU time, so at least this fraction of the elapsed time is counted.
 */
const BLOCKED_SHARE = 0.1;

/** A worker thread that runs one task at a time. It is replaced if it has to be stopped. */
export class SimulationThread {
  /** The number of threads that are running a task. They share the process's CPU time. */
  static #busyCount = 0;
  readonly #options: SimulateCommandOptions;
  readonly #signal: AbortSignal;
  #worker: Worker | null = null;
  /** An uncaught error of the thread. A user's module can cause one between two tasks. */
  #error: Error | null = null;

  constructor(options: SimulateCommandOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  /**
   * Runs a task. Returns null if the signal was aborted first.
   *
   * @throws StoredStateError if a new replica is not empty.
   * @throws Error if the thread throws or exits.
   */
  async run<Result>(
    task: WorkerTask,
    onProgress?: (progress: string) => void,
  ): Promise<Result | StopReason | null> {
    if (this.#signal.aborted) return null;
    const { nodeCount, seconds, stateMachine, upgradeFrom, commands, isCoreEdited } = this.#options;
    const watchdogSeconds =
      this.#options.watchdog ?? watchdogSecondsOf(seconds, stateMachine !== null);
    const workerData: SeedSettings = {
      nodeCount,
      seconds,
      stateMachine,
      upgradeFrom,
      commands,
      isCoreEdited,
    };
    if (this.#error !== null) throw this.#error;
    this.#worker ??= this.#start(workerData);
    const worker = this.#worker;
    let resolve: (result: Result | StopReason | null) => void;
    let reject: (error: Error) => void;
    const promise = new Promise<Result | StopReason | null>(
      (...both) => ([resolve, reject] = both),
    );
    const stop = (reason: StopReason | null): void => {
      this.#worker = null;
      void worker.terminate();
      resolve(reason);
    };
    let spentSeconds = 0;
    let lastSeconds = cpuSeconds();
    const watchdog = setInterval(() => {
      const nowSeconds = cpuSeconds();
      const share = (nowSeconds - lastSeconds) / SimulationThread.#busyCount;
      lastSeconds = nowSeconds;
      spentSeconds += Math.max(share, (BLOCKED_SHARE * WATCHDOG_INTERVAL_MS) / 1000);
      if (spentSeconds < watchdogSeconds) return;
      const explanation =
        `the run did not end within ${watchdogSeconds} s, so the code probably loops or blocks ` +
        "forever; if it is only slow, raise --watchdog";
      stop({ budget: "time", explanation });
    }, WATCHDOG_INTERVAL_MS);
    const onMessage = (reply: WorkerReply): void => {
      if (reply.kind === "result") return resolve(reply.result as Result);
      if (reply.kind === "stored state")
        return reject(new StoredStateError(reply, task.kind !== "check"));
      spentSeconds = 0;
      if (reply.progress !== null) onProgress?.(reply.progress);
    };
    const onError = (error: NodeJS.ErrnoException): void => {
      if (error.code !== "ERR_WORKER_OUT_OF_MEMORY") return reject(error);
      stop({ budget: "memory", explanation: "the run exceeded the heap limit of its thread" });
    };
    const onExit = (code: number): void =>
      reject(new Error(`expected a result from the simulation's thread, got exit code ${code}`));
    const onAbort = (): void => stop(null);
    SimulationThread.#busyCount += 1;
    worker.on("message", onMessage).on("error", onError).on("exit", onExit);
    this.#signal.addEventListener("abort", onAbort);
    post(worker, task);
    try {
      return await promise;
    } finally {
      SimulationThread.#busyCount -= 1;
      clearInterval(watchdog);
      worker.off("message", onMessage).off("error", onError).off("exit", onExit);
      this.#signal.removeEventListener("abort", onAbort);
    }
  }

  #start(workerData: SeedSettings): Worker {
    // The temporary files of a user's machine are removed with the thread, even if it is stopped.
    const directory = workerData.stateMachine === null ? null : createTmpdir();
    const env = {
      ...process.env,
      ...(directory !== null && { TMPDIR: directory, TEMP: directory }),
    };
    const worker = new Worker(new URL("thread.ts", import.meta.url), { workerData, env });
    if (directory !== null) worker.once("exit", () => rm(directory, { recursive: true }, () => {}));
    return worker.on("error", (error: NodeJS.ErrnoException) => {
      if (error.code !== "ERR_WORKER_OUT_OF_MEMORY") this.#error = error;
    });
  }

  /** Lets the thread exit by itself, so that it flushes its output and runs its exit handlers. */
  close(): void {
    if (this.#worker !== null) post(this.#worker, { kind: "exit" });
  }
}

/** Returns null if that fails, as on a read-only file system, because most machines need no files. */
function createTmpdir(): string | null {
  try {
    return mkdtempSync(join(tmpdir(), "raftarium-simulate-"));
  } catch {
    return null;
  }
}

function post(worker: Worker, task: WorkerTask): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- no browser's window
  worker.postMessage(task);
}

/** Returns the CPU time of all threads, including V8's compiler and garbage collector. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000_000;
}
