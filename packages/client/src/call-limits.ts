/** The deadline and the signals that all steps of a call share, including its login. */
import { Code, ConnectError, createContextKey, type ContextKey } from "@connectrpc/connect";
import { onAbort, sleep, type Timers } from "@raftarium/client-core";
import { promiseOf } from "./coroutines.ts";
import { copyAsFailed } from "./outcome.ts";

/** Passes a call's `closed` signal through a transport to its login. */
export const CLOSED: ContextKey<AbortSignal | undefined> = createContextKey(undefined);

/** The errors of these methods are definite failures, so no write may be in flight meanwhile. */
export class CallLimits {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
  readonly #closed: AbortSignal | undefined;
  readonly #timers: Timers;

  constructor(timers: Timers, deadlineMs: number, signal?: AbortSignal, closed?: AbortSignal) {
    this.#timers = timers;
    this.deadlineMs = deadlineMs;
    this.signal = signal;
    this.#closed = closed;
  }

  /** Returns the timeout for the call's next step, or throws if the call has ended. */
  startStep(): number | undefined {
    const remainingMs = Math.ceil(this.deadlineMs - this.#timers.nowMs());
    if (remainingMs <= 0 || this.signal?.aborted || this.#closed?.aborted) throw this.#explainEnd();
    return remainingMs === Infinity ? undefined : remainingMs;
  }

  /** Starts or joins work that other calls may share, and waits for it until this call ends. */
  wait<Value>(start: () => Promise<Value>): Promise<Value> {
    const timeoutMs = this.startStep();
    const stops: (() => void)[] = [];
    return new Promise<Value>((resolve, reject) => {
      const end = (): void => reject(this.#explainEnd());
      stops.push(onAbort([this.signal, this.#closed], end));
      if (timeoutMs !== undefined) stops.push(this.#timers.after(timeoutMs, end));
      start().then(resolve, reject);
    }).finally(() => stops.forEach((stop) => stop()));
  }

  pause(ms: number): Promise<void> {
    return this.wait(() => promiseOf(sleep(this.#timers, ms, this.signal)));
  }

  #explainEnd(): ConnectError {
    const aborted = [this.signal, this.#closed].find((signal) => signal?.aborted);
    if (aborted) return copyAsFailed(ConnectError.from(aborted.reason, Code.Canceled));
    return copyAsFailed(new ConnectError("the operation timed out", Code.DeadlineExceeded));
  }
}
