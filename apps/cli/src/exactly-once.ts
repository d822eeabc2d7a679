/**
 * Implements `--once`, which sends a write in its own client session so that it is applied exactly
 * once.
 */
import { openSession, type Outcome, type RaftClient } from "@raftarium/client";

export const ONCE_HELP =
  "apply the write exactly once, retrying in a session until its outcome is known";

export interface OnceOption {
  /**
   * If true, the write is retried until its outcome is known, and the session deduplicates the
   * retries.
   */
  readonly once?: boolean;
}

/**
 * The timeout for closing a session. It can be short, because the cluster eventually evicts a
 * session that was not closed.
 */
const CLOSE_TIMEOUT_MS = 1000;

export function withOptionalSession<Value>(
  { once = false }: OnceOption,
  write: (
    writer: Pick<RaftClient, "put" | "deleteRange" | "txn" | "propose">,
  ) => Promise<Outcome<Value>>,
): (client: RaftClient) => Promise<Outcome<Value>> {
  return async (client) => {
    if (!once) return write(client);
    const opened = await openSession(client);
    // Even if the outcome of opening the session is unknown, the write itself was not sent.
    if (opened.outcome !== "ok") return { ...opened, outcome: "failed" };
    const outcome = await write(opened.value);
    await opened.value.close({ timeoutMs: CLOSE_TIMEOUT_MS });
    return outcome;
  };
}
