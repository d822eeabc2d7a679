/** The clock and the timers of a client. Node.js and the simulator each provide them. */

export type Cancel = () => void;

export interface Timers {
  /** Returns a monotonic time. */
  nowMs(): number;
  after(delayMs: number, task: () => void): Cancel;
}
