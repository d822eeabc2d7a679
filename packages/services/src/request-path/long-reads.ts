/**
 * Limits the concurrency of reads that take more than one step. The size of a response is unknown
 * until it is built, so memory is bounded by running one such read per client and a few in total.
 */
import { knob } from "@raftarium/knobs";
import type { Steps } from "@raftarium/node";
import { isSteps, type CooperativeScheduler } from "./cooperative-scheduler.ts";

const CONCURRENT_READS_MAX = knob("longReads.concurrentReadsMax", 4, [1, 2]);

interface ReadRequest {
  /** Identifies the client's connection. */
  readonly client: string;
  readonly over: boolean;
  deadlineMs: number;
  /** Calls back once the client has read enough of its earlier responses (backpressure). */
  whenWritable(callback: () => void): void;
}

export class LongReadLimiter {
  readonly #scheduler: CooperativeScheduler;
  /** The clients that have a long read in progress. */
  readonly #clients = new Set<string>();
  readonly #waiting: { readonly client: string; readonly resume: () => void }[] = [];
  /** True while the start of the next waiting read is scheduled. */
  #isStartScheduled = false;

  constructor(scheduler: CooperativeScheduler) {
    this.#scheduler = scheduler;
  }

  /**
   * Runs a read. `execute` may be called more than once, because a read that has to wait discards
   * its partial work.
   */
  read<Response>(
    request: ReadRequest,
    execute: () => Response | Steps<Response>,
    respond: (response: Response) => void,
  ): void {
    if (request.over) return;
    const steps = execute();
    if (!isSteps<Response>(steps)) return respond(steps);
    // The first step also counts against the scheduler's time budget, because one confirmed read
    // index can release thousands of reads at once.
    const first = this.#scheduler.stepIfTimeLeft(steps);
    if (first === null) {
      steps.return(undefined as never);
      const retry = (): void => request.whenWritable(() => this.read(request, execute, respond));
      return this.#scheduler.later(retry);
    }
    if (first.done === true) return respond(first.value);
    const { client } = request;
    const hasFreeSlot =
      this.#clients.size < CONCURRENT_READS_MAX.value && !this.#clients.has(client);
    // The read is running or queued, so from now on only the client's own deadline applies.
    request.deadlineMs = Infinity;
    if (!hasFreeSlot) {
      steps.return(undefined as never);
      const resume = (): void => request.whenWritable(() => this.read(request, execute, respond));
      this.#waiting.push({ client, resume });
      return;
    }
    this.#clients.add(client);
    const isOver = (): boolean => request.over;
    this.#scheduler.run(steps, isOver, (response) => {
      if (response !== null) respond(response);
      this.#clients.delete(client);
      this.#startWaiting();
    });
  }

  /**
   * Starts the waiting reads that the concurrency limit allows, one per scheduler task. Starting a
   * read runs its first step, so starting them directly would nest short reads recursively within
   * one event loop turn.
   */
  #startWaiting(): void {
    if (this.#isStartScheduled || this.#next() < 0) return;
    this.#isStartScheduled = true;
    this.#scheduler.later(() => {
      this.#isStartScheduled = false;
      const at = this.#next();
      if (at < 0) return;
      for (const { resume } of this.#waiting.splice(at, 1)) resume();
      this.#startWaiting();
    });
  }

  /** Returns the index of the first waiting read that can start, or -1 if there is none. */
  #next(): number {
    if (this.#clients.size >= CONCURRENT_READS_MAX.value) return -1;
    return this.#waiting.findIndex(({ client }) => !this.#clients.has(client));
  }
}
