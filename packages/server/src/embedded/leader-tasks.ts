/** Runs the host program's tasks while its node leads. */
import { setMaxListeners } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { RaftError } from "@raftarium/services";
import type { LeaderTask } from "./api.ts";

const BACKOFF_MS_MIN = 100;
const BACKOFF_MS_MAX = 10_000;

export interface LeaderTaskHost {
  /** Resolves with true once the node has applied every committed command, or with false if it cannot tell. */
  catchUp(): Promise<boolean>;
  reportError(message: string, error: unknown): void;
}

interface Registration {
  readonly task: LeaderTask;
  /** True from the wait for the first run until the last run has ended. */
  isActive: boolean;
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
    const registration = { task, isActive: false };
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
    for (const registration of this.#registrations) void this.#activate(registration);
  }

  /** A term that begins before the previous term's run has ended waits for that run. */
  async #activate(registration: Registration): Promise<void> {
    if (registration.isActive) return;
    registration.isActive = true;
    let served: AbortController | null = null;
    while (this.#leadership !== null && this.#leadership !== served) {
      served = this.#leadership;
      await this.#runWithRetries(registration.task, served.signal);
    }
    registration.isActive = false;
  }

  async #runWithRetries(task: LeaderTask, leadership: AbortSignal): Promise<void> {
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
      leadership.addEventListener("abort", () => run.abort(), { signal: run.signal });
      try {
        await task(run.signal);
        return;
      } catch (error) {
        if (leadership.aborted) {
          if (!isCancellation(error)) this.#host.reportError("a leader task threw", error);
          return;
        }
        if (performance.now() - startMs > BACKOFF_MS_MAX) backoffMs = BACKOFF_MS_MIN;
        this.#host.reportError(`a leader task threw, and restarts in ${backoffMs} ms`, error);
        // Work that the failed run has left behind must not overlap the next run.
        run.abort();
      }
      await pause(backoffMs);
      backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX);
    }
  }
}

function isCancellation(error: unknown): boolean {
  if (error instanceof RaftError) return error.code === "aborted" || error.code === "stopped";
  return (error as Error | null | undefined)?.name === "AbortError";
}
