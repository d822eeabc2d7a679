/** Tries the pending timers of a user's state machine, which may not be due until after a run. */
import { EntryContext, type ApplyContext } from "@raftarium/node";
import { dueTime, encodeTimerCommand, isJob, type Timer } from "@raftarium/state-machine";
import { TIMER_JUMP_MS_MAX, type MachineError } from "./machine.ts";
import type { ObservedMachine } from "./observed-machine.ts";

/** A timer may fail until a later time, so the last attempts are a day after all others. */
const PATIENCE_MS = 86_400_000;
/** Timers may recur forever, so a trial fires this many for each pending one, and some more. */
const [FIRINGS_PER_TIMER, FURTHER_FIRINGS] = [3, 200];

export interface RejectedTimer extends Timer {
  readonly error: MachineError;
}

/** Fires timers on a copy of a replica, as a cluster without clients would. */
export class TimerTrial {
  readonly #replica: ObservedMachine;
  #last: Omit<ApplyContext, "random">;

  /**
   * @param replica a copy that the trial may change
   * @param last the context of the last command or migration that the replica has applied
   */
  constructor(replica: ObservedMachine, last: Omit<ApplyContext, "random">) {
    this.#replica = replica;
    this.#last = last;
  }

  /** Fires each pending timer once, and returns those whose commands are rejected. */
  findRejected(): RejectedTimer[] {
    return this.#fire(this.#replica.timers!.earliest(Infinity));
  }

  /** Returns a timer that still fails after the others have fired, or undefined if there is none. */
  findFailing(): RejectedTimer | undefined {
    const timers = this.#replica.timers!;
    const limitMs = this.#last.timeMs + TIMER_JUMP_MS_MAX;
    for (let left = FIRINGS_PER_TIMER * timers.size + FURTHER_FIRINGS; left > 0; left -= 1) {
      const next = timers
        .earliest(timers.failingCount + 1)
        .find((each) => isJob(each) || (each.failure === null && each.atMs <= limitMs));
      if (next === undefined) break;
      this.#fire([next]);
    }
    this.#last = { ...this.#last, timeMs: this.#last.timeMs + PATIENCE_MS };
    // The success of one timer may be what another one waits for.
    for (;;) {
      const failing = timers.find(({ failure }) => failure !== null, Infinity);
      const rejected = this.#fire(failing);
      if (rejected.length === failing.length) return rejected[0];
    }
  }

  #fire(timers: readonly Timer[]): RejectedTimer[] {
    const replica = this.#replica;
    return timers.flatMap((timer) => {
      // An earlier timer may have canceled or replaced this one.
      if (replica.timers!.get(timer.key) !== timer) return [];
      const { index, term, timeMs } = this.#last;
      const dueMs = isJob(timer) ? timeMs : Math.ceil(dueTime(timer));
      const context = new EntryContext(index + 1, term, Math.max(timeMs, dueMs));
      context.timerKey = timer.key;
      this.#last = context;
      const error = replica.release.rejectionOf(replica.apply(encodeTimerCommand(timer), context));
      return error === null ? [] : { ...timer, error };
    });
  }
}
