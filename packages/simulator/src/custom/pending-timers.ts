/** Tries the pending timers of a user's state machine, which may not be due until after a run. */
import { EntryContext, type ApplyContext } from "@raftarium/node";
import { encodeTimerCommand, type Timer } from "@raftarium/state-machine";
import type { MachineError } from "./machine.ts";
import type { ObservedMachine } from "./observed-machine.ts";

export interface RejectedTimer extends Timer {
  readonly error: MachineError;
}

/**
 * Fires the pending timers in order, and returns those whose commands are rejected.
 *
 * @param replica a copy that this function may change
 * @param last the context of the last entry that the replica has applied
 */
export function findRejectedTimers(
  replica: ObservedMachine,
  last: Omit<ApplyContext, "random">,
): RejectedTimer[] {
  const timers = replica.timers!;
  return timers.earliest(Infinity).flatMap((timer, position) => {
    // An earlier timer may have canceled or replaced this one.
    if (timers.get(timer.key) !== timer) return [];
    const timeMs = Math.max(last.timeMs, Math.ceil(timer.atMs));
    const context = new EntryContext(last.index + 1 + position, last.term, timeMs);
    context.timerKey = timer.key;
    const { result } = replica.apply(encodeTimerCommand(timer), context);
    const error = replica.release.rejectionOf(result);
    return error === null ? [] : { ...timer, error };
  });
}
