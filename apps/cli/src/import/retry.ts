/**
 * Retries the requests of an import, because either cluster may be restarted during
 * it.
 */
import { formatCallFailure, type Failure, type Outcome } from "@raftarium/client";
import { setTimeout } from "node:timers/promises";

const RETRY_DELAY_MS = 500;
/** The status codes to retry. A node that is restarting or has no leader may return any of them. */
const RETRYABLE_CODES = new Set([
  "unavailable",
  "deadline exceeded",
  "canceled",
  "aborted",
  "unknown",
  "internal",
]);

/** A failure that retrying cannot fix, or did not fix within --timeout. */
export class ImportError extends Error {
  readonly code: string;

  constructor(storeName: string, failure: Failure) {
    super(`${storeName}: ${formatCallFailure(failure)}`);
    this.code = failure.code;
  }
}

/**
 * Retries a request until it succeeds. Logs the first failure and the recovery.
 *
 * @param storeName the name of the cluster, for messages
 * @param waitMsMax the time after which to give up, or null to retry indefinitely
 * @throws ImportError if the failure is not retryable, or if the time is up
 */
export async function retryImportRequest<Value>(
  storeName: string,
  send: () => Promise<Outcome<Value>>,
  log: (text: string) => void,
  waitMsMax: number | null,
): Promise<Value> {
  const deadlineMs = performance.now() + (waitMsMax ?? Infinity);
  for (let hasLogged = false; ; hasLogged = true) {
    const result = await send();
    if (result.outcome === "ok") {
      if (hasLogged) log(`${storeName} is available again`);
      return result.value;
    }
    const isTimeUp = performance.now() + RETRY_DELAY_MS >= deadlineMs;
    if (isTimeUp || !RETRYABLE_CODES.has(result.code)) throw new ImportError(storeName, result);
    if (!hasLogged) log(`waiting for ${storeName}: ${formatCallFailure(result)}`);
    await setTimeout(RETRY_DELAY_MS);
  }
}
