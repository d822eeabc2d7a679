/**
 * A cooperative scheduler for incremental tasks, such as a large range read. All tasks share one
 * time budget per event loop turn in round-robin order, so that timers, peers and other clients are
 * served in between.
 */
import { knob } from "@raftarium/knobs";
import type { Steps } from "@raftarium/node";

/**
 * The time budget for all steps in one event loop turn, in milliseconds. A single step takes about
 * 1 ms.
 */
const TURN_MS_MAX = knob("scheduler.turnMsMax", 4, [25]);

export function isSteps<Result = unknown>(value: unknown): value is Steps<Result> {
  return typeof (value as Partial<Steps<Result>> | null)?.next === "function";
}

/** Runs one step of a task. Returns false when the task has finished. */
type RunStep = () => boolean;

export interface CooperativeSchedulerPorts {
  nowMs(): number;
  /** Runs `task` in a later event loop turn, after other pending work. */
  soon(task: () => void): void;
}

export class CooperativeScheduler {
  readonly #ports: CooperativeSchedulerPorts;
  /** The round-robin queue. A task moves to the back after each step. */
  #waiting: RunStep[] = [];
  #isScheduled = false;
  #usedMs = 0;

  constructor(ports: CooperativeSchedulerPorts) {
    this.#ports = ports;
  }

  /**
   * Runs a task. The first step runs synchronously if the turn's budget allows.
   *
   * @param isCanceled returns true once the result is no longer needed
   * @param done receives the result, or null if the task was canceled
   */
  run<Result>(
    steps: Steps<Result>,
    isCanceled: () => boolean,
    done: (result: Result | null) => void,
  ): void {
    const runStep = (): boolean => {
      if (isCanceled()) {
        steps.return(undefined as never);
        done(null);
        return false;
      }
      const step = steps.next();
      if (step.done === true) done(step.value);
      return step.done !== true;
    };
    // Queue the task if this turn's budget is spent, or if it needs more than one step.
    if (this.#usedMs >= TURN_MS_MAX.value || this.#runTimed(runStep)) this.#waiting.push(runStep);
    if (this.#usedMs > 0 || this.#waiting.length > 0) this.#scheduleTurn();
  }

  /** Queues a function to run in a later turn, never synchronously. */
  later(task: () => void): void {
    this.#waiting.push(() => {
      task();
      return false;
    });
    this.#scheduleTurn();
  }

  /** Runs a function now, or in a later turn if this turn's time is used up. */
  nowOrLater(task: () => void): void {
    if (this.#usedMs >= TURN_MS_MAX.value) return this.later(task);
    this.#runTimed(task);
    if (this.#usedMs > 0) this.#scheduleTurn();
  }

  /** Runs one step now, or returns null if this turn's time is used up. */
  stepIfTimeLeft<Result>(steps: Steps<Result>): IteratorResult<undefined, Result> | null {
    if (this.#usedMs >= TURN_MS_MAX.value) return null;
    const step = this.#runTimed(() => steps.next());
    if (this.#usedMs > 0) this.#scheduleTurn();
    return step;
  }

  #runTimed<Result>(runStep: () => Result): Result {
    const startedMs = this.#ports.nowMs();
    const usedMs = this.#usedMs;
    try {
      return runStep();
    } finally {
      // A step may run another one, whose time must not count twice.
      this.#usedMs = usedMs + this.#ports.nowMs() - startedMs;
    }
  }

  #scheduleTurn(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#ports.soon(() => {
      this.#isScheduled = false;
      this.#usedMs = 0;
      while (this.#waiting.length > 0 && this.#usedMs < TURN_MS_MAX.value) {
        const runStep = this.#waiting.shift() as RunStep;
        if (this.#runTimed(runStep)) this.#waiting.push(runStep);
      }
      if (this.#waiting.length > 0) this.#scheduleTurn();
    });
  }
}
