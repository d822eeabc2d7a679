/** The clocks and timers of a process. Node.js and the simulator each provide them. */

export type Cancel = () => void;

export interface EventLoop {
  /** Returns a monotonic time. */
  nowMs(): number;
  /** Returns the time since the epoch. */
  wallMs(): number;
  after(delayMs: number, task: () => void): Cancel;
  every(intervalMs: number, task: () => void): Cancel;
  /** Runs `task` in a later turn, after the pending I/O. */
  soon(task: () => void): void;
}

export type Timers = Pick<EventLoop, "nowMs" | "after">;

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
