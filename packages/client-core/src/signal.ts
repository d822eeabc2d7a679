/** The parts of `AbortSignal` and `AbortController` that pure code uses. */

export interface Signal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

export interface Controller<S extends Signal = Signal> {
  readonly signal: S;
  abort(reason?: string): void;
}

/**
 * Calls `listener` when one of the signals is aborted, or at once if one already is. Returns a
 * function that removes the listener.
 */
export function onAbort(
  signals: readonly (Signal | undefined)[],
  listener: () => void,
): () => void {
  for (const signal of signals) signal?.addEventListener("abort", listener);
  if (signals.some((signal) => signal?.aborted === true)) listener();
  return () => {
    for (const signal of signals) signal?.removeEventListener("abort", listener);
  };
}
