/**
 * Retries the requests of an import, because either cluster may be restarted during
 * it.
 */
import { formatCallFailure, type Outcome } from "@raftarium/client";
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

export function isRetryable(result: Outcome<unknown>): boolean {
  return result.outcome !== "ok" && RETRYABLE_CODES.has(result.code);
}

/** A failure that retrying cannot fix, or did not fix within --timeout. */
export class ImportError extends Error {
  /** The status code of the request that failed, or null if the import itself refuses to go on. */
  readonly code: string | null;

  constructor(message: string, code: string | null = null) {
    super(message);
    this.code = code;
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
    const message = `${storeName}: ${formatCallFailure(result)}`;
    if (isTimeUp || !isRetryable(result)) throw new ImportError(message, result.code);
    if (!hasLogged) log(`waiting for ${message}`);
    await setTimeout(RETRY_DELAY_MS);
  }
}
