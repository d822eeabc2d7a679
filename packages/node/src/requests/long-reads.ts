/**
 * Limits the concurrency of reads that take more than one step. The size of a response is unknown
 * until it is built, so memory is bounded by running one such read per client and a few in total.
 */
import type { Steps } from "../steps.ts";
import { isSteps, type Turns } from "./turns.ts";

const MADE_AT_A_TIME = 4;

interface Reader {
  /** Identifies the client's connection. */
  readonly client: string;
  readonly over: boolean;
  deadlineMs: number;
  /** Calls back once the client has read enough of its earlier responses (backpressure). */
  whenRoom(go: () => void): void;
}

export class LongReads {
  readonly #turns: Turns;
  /** The clients that have a long read in progress. */
  readonly #clients = new Set<string>();
  readonly #waiting: { readonly client: string; readonly goOn: () => void }[] = [];
  /** True while the start of the next waiting read is scheduled. */
  #isGoingOn = false;

  constructor(turns: Turns) {
    this.#turns = turns;
  }

  /**
   * Runs a read. `execute` may be called more than once, because a read that has to wait discards
   * its partial work.
   */
  read<Answer>(
    request: Reader,
    look: () => Answer | Steps<Answer>,
    respond: (response: Answer) => void,
  ): void {
    if (request.over) return;
    const steps = look();
    if (!isSteps<Answer>(steps)) return respond(steps);
    const first = steps.next();
    if (first.done === true) return respond(first.value);
    const { client } = request;
    const isFree = this.#clients.size < MADE_AT_A_TIME && !this.#clients.has(client);
    // The read is running or queued, so from now on only the client's own deadline applies.
    request.deadlineMs = Infinity;
    if (!isFree) {
      steps.return(undefined as never);
      const goOn = (): void => request.whenRoom(() => this.read(request, look, respond));
      this.#waiting.push({ client, goOn });
      return;
    }
    this.#clients.add(client);
    const isOver = (): boolean => request.over;
    this.#turns.run(steps, isOver, (made) => {
      if (made !== null) respond(made);
      this.#clients.delete(client);
      this.#goOn();
    });
  }

  /**
   * Starts waiting reads for which a slot is free, one per scheduler task. Each start runs a step,
   * so starting them directly would nest short reads recursively within a single turn.
   */
  #goOn(): void {
    if (this.#isGoingOn || this.#next() < 0) return;
    this.#isGoingOn = true;
    this.#turns.later(() => {
      this.#isGoingOn = false;
      const at = this.#next();
      if (at < 0) return;
      for (const { goOn } of this.#waiting.splice(at, 1)) goOn();
      this.#goOn();
    });
  }

  /** Returns the index of the first waiting read that can start, or -1 if there is none. */
  #next(): number {
    if (this.#clients.size >= MADE_AT_A_TIME) return -1;
    return this.#waiting.findIndex(({ client }) => !this.#clients.has(client));
  }
}
