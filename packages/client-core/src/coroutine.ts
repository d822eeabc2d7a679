/**
 * Sequential code that waits, without promises. A coroutine resumes inside the callback that it
 * waits for, so the simulator decides when it runs. `yield*` takes the place of `await`.
 */
import type { Timers } from "./timers.ts";
import type { Signal } from "./signal.ts";

/** Starts an operation, like the executor of a promise. Only the first call of an argument counts. */
export type Executor<Value> = (
  resolve: (value: Value) => void,
  reject: (error: unknown) => void,
) => void;

export type Coroutine<Result = void> = Generator<Executor<unknown>, Result, unknown>;

/** Suspends a coroutine until the operation ends. */
export function* waitFor<Value = void>(operation: Executor<Value>): Coroutine<Value> {
  return (yield operation) as Value;
}

/** Waits for `ms` milliseconds, or until `signal` is aborted. */
export function sleep(loop: Timers, ms: number, signal?: Signal): Coroutine {
  return waitFor((resolve) => {
    const finish = (): void => {
      cancel();
      signal?.removeEventListener("abort", finish);
      resolve();
    };
    const cancel = loop.after(ms, finish);
    signal?.addEventListener("abort", finish);
  });
}

/** Runs a coroutine. Without `onError`, its exception reaches the caller that resumed it. */
export function spawn<Result>(
  coroutine: Coroutine<Result>,
  onResult?: (result: Result) => void,
  onError?: (error: unknown) => void,
): void {
  type Resumption = () => IteratorResult<Executor<unknown>, Result>;
  let pending: Resumption | null = null;
  let isRunning = false;
  let waitCount = 0;

  // An operation that ends at once is resumed by the loop, so that the stack does not grow.
  function resume(wait: number, resumption: Resumption): void {
    if (wait !== waitCount) return;
    waitCount += 1;
    pending = resumption;
    if (isRunning) return;
    isRunning = true;
    while (pending !== null) {
      const next: Resumption = pending;
      pending = null;
      advance(next);
    }
    isRunning = false;
  }

  function advance(resumption: Resumption): void {
    let step: ReturnType<Resumption>;
    try {
      step = resumption();
    } catch (error) {
      if (onError === undefined) throw error;
      return onError(error);
    }
    if (step.done === true) onResult?.(step.value);
    else start(step.value, waitCount);
  }

  function start(operation: Executor<unknown>, wait: number): void {
    const reject = (error: unknown): void => resume(wait, () => coroutine.throw(error));
    try {
      operation((value) => resume(wait, () => coroutine.next(value)), reject);
    } catch (error) {
      reject(error);
    }
  }

  resume(0, () => coroutine.next());
}
