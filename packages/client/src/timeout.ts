/** A request timeout that does not run while the cluster's time is frozen. */

export interface ClusterTimeout {
  /** Aborted when the timeout expires. */
  readonly signal: AbortSignal;
  /** Cancels the timeout. Call this when the response has arrived. */
  end(): void;
}

const POLL_INTERVAL_MS = 250;

/**
 * Starts a timeout of `timeoutMs`. Time does not count while `isFrozen` returns true.
 * @param speed returns the current cluster seconds per wall-clock second.
 */
export function createClusterTimeout(
  timeoutMs: number,
  isFrozen: () => boolean,
  speed = (): number => 1,
): ClusterTimeout {
  const expired = new AbortController();
  let leftMs = timeoutMs;
  let lastPollMs = performance.now();
  const timer = setInterval(() => {
    const nowMs = performance.now();
    if (!isFrozen()) leftMs -= (nowMs - lastPollMs) * speed();
    lastPollMs = nowMs;
    if (leftMs > 0) return;
    clearInterval(timer);
    expired.abort();
  }, POLL_INTERVAL_MS);
  return { signal: expired.signal, end: () => clearInterval(timer) };
}
