/** Calls that are repeated for as long as it takes: either side may be restarted meanwhile. */
import { explain, type Failure, type Outcome } from "@raftarium/client";
import { setTimeout } from "node:timers/promises";

const AGAIN_MS = 500;
/** Whatever a node that is started, or has no leader yet, answers. */
const PASSING = new Set([
  "unavailable",
  "deadline exceeded",
  "canceled",
  "aborted",
  "unknown",
  "internal",
]);

/** It will not go away by itself. */
export class ImportError extends Error {
  readonly code: string;

  constructor(side: string, failure: Failure) {
    super(`${side}: ${explain(failure)}`);
    this.code = failure.code;
  }
}

/**
 * Asks until there is an answer, and says once why there is none yet.
 *
 * @param side who is asked, for people
 * @throws ImportError if asking again would not help
 */
export async function insist<Value>(
  side: string,
  ask: () => Promise<Outcome<Value>>,
  say: (text: string) => void,
): Promise<Value> {
  for (let hasSaid = false; ; hasSaid = true) {
    const asked = await ask();
    if (asked.outcome === "ok") {
      if (hasSaid) say(`${side} answers again`);
      return asked.value;
    }
    if (!PASSING.has(asked.code)) throw new ImportError(side, asked);
    if (!hasSaid) say(`waiting for ${side}: ${explain(asked)}`);
    await setTimeout(AGAIN_MS);
  }
}
