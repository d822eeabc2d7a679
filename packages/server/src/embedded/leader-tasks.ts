/** Runs the host program's tasks while its node leads. */
import { AsyncLocalStorage } from "node:async_hooks";
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { RaftError } from "@raftarium/services";
import type { Log } from "../base/logger.ts";
import type { LeaderTask } from "./api.ts";

const BACKOFF_MS_MIN = 100;
const BACKOFF_MS_MAX = 10_000;
/** A run that has not ended this long after its abort counts as stuck. */
const STUCK_AFTER_MS = 5000;

export interface LeaderTaskHost {
  /** Resolves with true once the node has applied every committed command, or with false if it cannot tell. */
  catchUp(): Promise<boolean>;
  readonly log: Pick<Log, "warn" | "error">;
}

interface Registration {
  readonly task: LeaderTask;
  /** Calls a function in the async context of `whileLeader`, as the task and its signal's listeners need. */
  readonly inContext: ReturnType<typeof AsyncLocalStorage.snapshot>;
  /** True from the wait for the first run until the last run has ended. */
  isActive: boolean;
  /** True while a run has outlived its signal by `STUCK_AFTER_MS`. */
  isStuck: boolean;
}

export class LeaderTasks {
  readonly #host: LeaderTaskHost;
  readonly #registrations: Registration[] = [];
  /** The current term's leadership, or null while the node does not lead. */
  #leadership: AbortController | null = null;

  constructor(host: LeaderTaskHost) {
    this.#host = host;
  }

  get isIdle(): boolean {
    return this.#registrations.every(({ isActive }) => !isActive);
  }

  add(task: LeaderTask): void {
    const registration = {
      task,
      inContext: AsyncLocalStorage.snapshot(),
      isActive: false,
      isStuck: false,
    };
    this.#registrations.push(registration);
    void this.#activate(registration);
  }

  /** Aborts the current runs, and starts new ones if the node leads a new term. */
  changeLeadership(isLeader: boolean): void {
    const previous = this.#leadership;
    this.#leadership = isLeader ? new AbortController() : null;
    // Each task adds listeners, and Node.js would warn of a leak.
    if (this.#leadership !== null) setMaxListeners(0, this.#leadership.signal);
    previous?.abort();
    for (const registration of this.#registrations) {
      if (isLeader && registration.isStuck) this.#reportStuck(registration);
      void registration.inContext(() => this.#activate(registration));
    }
  }

  /** A term that begins before the previous term's run has ended waits for that run. */
  async #activate(registration: Registration): Promise<void> {
    if (registration.isActive) return;
    registration.isActive = true;
    let served: AbortController | null = null;
    while (this.#leadership !== null && this.#leadership !== served) {
      served = this.#leadership;
      await this.#runWithRetries(registration, served.signal);
    }
    registration.isActive = false;
  }

  async #runWithRetries(registration: Registration, leadership: AbortSignal): Promise<void> {
    let backoffMs = BACKOFF_MS_MIN;
    const pause = (ms: number): Promise<void> =>
      sleep(ms, undefined, { signal: leadership }).catch(() => {});
    while (!leadership.aborted) {
      if (!(await this.#host.catchUp()) || leadership.aborted) {
        await pause(BACKOFF_MS_MIN);
        continue;
      }
      const startMs = performance.now();
      const run = new AbortController();
      const abort = (): void => registration.inContext(() => run.abort());
      leadership.addEventListener("abort", abort, { signal: run.signal });
      try {
        await this.#run(registration, run.signal);
        return;
      } catch (error) {
        if (leadership.aborted) {
          if (!isCancellation(error)) this.#reportError("a leader task threw", error);
          return;
        }
        if (performance.now() - startMs > BACKOFF_MS_MAX) backoffMs = BACKOFF_MS_MIN;
        this.#reportError(`a leader task threw, and restarts in ${backoffMs} ms`, error);
        // Work that the failed run has left behind must not overlap the next run.
        run.abort();
      }
      await pause(backoffMs);
      backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX);
    }
  }

  /** Runs the task once, and reports a run that outlives its signal. */
  async #run(registration: Registration, signal: AbortSignal): Promise<void> {
    const { task } = registration;
    let timer: NodeJS.Timeout | undefined;
    const onAbort = (): void => {
      timer = setTimeout(() => this.#reportStuck(registration), STUCK_AFTER_MS).unref();
    };
    signal.addEventListener("abort", onAbort);
    try {
      await task(signal);
    } finally {
      signal.removeEventListener("abort", onAbort);
      clearTimeout(timer);
      registration.isStuck = false;
    }
  }

  #reportStuck(registration: Registration): void {
    registration.isStuck = true;
    const name =
      registration.task.name || `number ${this.#registrations.indexOf(registration) + 1}`;
    this.#host.log.warn(
      { warning: "RAFTARIUM_STUCK_TASK" },
      `expected leader task ${name} to end within ${STUCK_AFTER_MS} ms after its signal was aborted, ` +
        "found it still running, so this node cannot start it again; pass the signal to everything that the task awaits",
    );
  }

  #reportError(message: string, err: unknown): void {
    this.#host.log.error({ err, warning: "RAFTARIUM_EXCEPTION" }, message);
  }
}

function isCancellation(error: unknown): boolean {
  if (error instanceof RaftError) return error.code === "aborted" || error.code === "stopped";
  return (error as Error | null | undefined)?.name === "AbortError";
}
