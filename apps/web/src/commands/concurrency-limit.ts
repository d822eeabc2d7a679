/**
 * Limits the concurrency of calls that can block on the cluster, such as a put while there is no
 * leader. A browser shares six HTTP/1.1 connections per origin among all tabs. Blocking calls use
 * at most three, so that commands that repair the cluster always get a connection.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { NOT_SENT, listAsQueued } from "./queued-requests.ts";

const BLOCKING_CALLS_MAX = 3;
const NEVER = new AbortController().signal;

/**
 * Runs `call` once the concurrency limit, which all tabs share, allows it. If `signal` aborts
 * first, rejects with an error stating that the request was not sent.
 */
export function withConcurrencyLimit<T>(
  call: () => Promise<T>,
  signal: AbortSignal = NEVER,
  requestId: string | null = null,
): Promise<T> {
  // The Web Locks API exists only in secure contexts (localhost or HTTPS).
  if (!("locks" in navigator)) return call();
  const started = new AbortController();
  const waiting = AbortSignal.any([started.signal, signal]);
  if (requestId !== null) listAsQueued(requestId, waiting);
  return new Promise((resolve, reject) => {
    const begin = async () => {
      // Do nothing if the call was aborted, or has already started under another of the locks.
      if (waiting.aborted) return;
      started.abort();
      await call().then(resolve, reject);
    };
    const giveUp = () => {
      if (started.signal.aborted) return;
      reject(new ConnectError(NOT_SENT, Code.FailedPrecondition));
    };
    for (let slot = 1; slot <= BLOCKING_CALLS_MAX; slot += 1) {
      navigator.locks.request(`raftarium.turn.${slot}`, { signal: waiting }, begin).catch(giveUp);
    }
  });
}

/**
 * Returns a signal that aborts when the browser freezes this tab. Otherwise a frozen tab would keep
 * its connection and its share of the concurrency limit.
 */
export function tabFrozenSignal(): AbortSignal {
  const controller = new AbortController();
  const reason = new ConnectError("the browser put this tab to sleep", Code.Canceled);
  document.addEventListener("freeze", () => controller.abort(reason), { once: true });
  return controller.signal;
}
