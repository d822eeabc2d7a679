/** A request timeout that does not run while the cluster's time is frozen. */
export interface Patience {
  /** Aborted when the timeout expires. */
  readonly signal: AbortSignal;
  /** Cancels the timeout. Call this when the response has arrived. */
  end(): void;
}

const LOOK_MS = 250;

export function createPatience(waitMs: number, isFrozen: () => boolean): Patience {
  const lost = new AbortController();
  let leftMs = waitMs;
  let lookedMs = performance.now();
  const timer = setInterval(() => {
    const nowMs = performance.now();
    if (!isFrozen()) leftMs -= nowMs - lookedMs;
    lookedMs = nowMs;
    if (leftMs > 0) return;
    clearInterval(timer);
    lost.abort();
  }, LOOK_MS);
  return { signal: lost.signal, end: () => clearInterval(timer) };
}
