/** Runs the client's pure coroutines on the timers and promises of Node.js or a browser. */
import { spawn, waitFor, type Coroutine, type Timers } from "@raftarium/client-core";

export const TIMERS: Timers = {
  nowMs: () => performance.now(),
  after(delayMs, task) {
    // Node.js prints a warning for a negative delay.
    const timer = setTimeout(task, Math.max(0, delayMs));
    return () => clearTimeout(timer);
  },
};

export function promiseOf<Value>(coroutine: Coroutine<Value>): Promise<Value> {
  return new Promise((resolve, reject) => spawn(coroutine, resolve, reject));
}

export function resultOf<Value>(promise: Promise<Value>): Coroutine<Value> {
  return waitFor((resolve, reject) => void promise.then(resolve, reject));
}
