/** The clocks and timers of a process. Node.js and the simulator each provide them. */

import type { Cancel, Timers } from "@raftarium/client-core";

export interface EventLoop extends Timers {
  /** Returns the time since the epoch. */
  wallMs(): number;
  every(intervalMs: number, task: () => void): Cancel;
  /** Runs `task` in a later turn, after the pending I/O. */
  soon(task: () => void): void;
}

/** Polls until the condition holds or `nowMs` reaches the deadline, and tells `done` which came first. */
export function pollUntil(
  loop: EventLoop,
  { intervalMs, deadlineMs }: { readonly intervalMs: number; readonly deadlineMs: number },
  condition: () => boolean,
  done: (isMet: boolean) => void,
): void {
  const poll = (): void => {
    if (condition()) done(true);
    else if (loop.nowMs() >= deadlineMs) done(false);
    else loop.after(intervalMs, poll);
  };
  poll();
}
