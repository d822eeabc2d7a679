/**
 * Retries the requests of an import indefinitely, because either cluster may be restarted during
 * it.
 */
import { explain, type Failure, type Outcome } from "@raftarium/client";
import { setTimeout } from "node:timers/promises";

const AGAIN_MS = 500;
/** The status codes to retry. A node that is restarting or has no leader may return any of them. */
const PASSING = new Set([
  "unavailable",
  "deadline exceeded",
  "canceled",
  "aborted",
  "unknown",
  "internal",
]);

/** A failure that retrying cannot fix. */
export class ImportError extends Error {
  readonly code: string;

  constructor(side: string, failure: Failure) {
    super(`${side}: ${explain(failure)}`);
    this.code = failure.code;
  }
}

/**
 * Retries a request until it succeeds. Logs the first failure and the recovery.
 *
 * @param storeName the name of the cluster, for messages
 * @throws ImportError if the failure is not retryable
 */
export async function insist<Value>(
  side: string,
  ask: () => Promise<Outcome<Value>>,
  say: (text: string) => void,
): Promise<Value> {
  for (let hasSaid = false; ; hasSaid = true) {
    const asked = await ask();
    if (asked.outcome === "ok") {
      if (hasSaid) say(`${side} is available again`);
      return asked.value;
    }
    if (!PASSING.has(asked.code)) throw new ImportError(side, asked);
    if (!hasSaid) say(`waiting for ${side}: ${explain(asked)}`);
    await setTimeout(AGAIN_MS);
  }
}
