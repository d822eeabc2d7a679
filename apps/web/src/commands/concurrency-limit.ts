/**
 * Limits the concurrency of calls that can block on the cluster, such as a put while there is no
 * leader. A browser shares six HTTP/1.1 connections per origin among all tabs. Blocking calls use
 * at most three, so that commands that repair the cluster always get a connection.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { NOT_SENT, listAsQueued } from "./queued-requests.ts";

/** A blocking call holds one of these locks. */
const LOCK_NAMES = [1, 2, 3].map((slot) => `raftarium.turn.${slot}`);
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
    const queue = () => {
      if (started.signal.aborted) return;
      if (requestId !== null) listAsQueued(requestId, waiting);
      for (const name of LOCK_NAMES)
        navigator.locks.request(name, { signal: waiting }, begin).catch(giveUp);
    };
    // A busy host may be slow to grant a free lock, so only a refusal shows that other calls wait.
    const attempts = LOCK_NAMES.map((name) =>
      navigator.locks.request(name, { ifAvailable: true }, (lock) => lock && begin()),
    );
    Promise.all(attempts).then(queue, giveUp);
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
