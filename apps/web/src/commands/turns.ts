/**
 * Turns for calls that may wait for the cluster, such as a put while nobody leads. A browser has
 * six HTTP/1.1 connections for all tabs of the page: these calls take three of them at most, so
 * that what mends the cluster always gets through.
 */
import { Code, ConnectError } from "@connectrpc/connect";

const WAITING_MAX = 3;
const NEVER = new AbortController().signal;

/**
 * Calls once it is this call's turn among those of all tabs. If `signal` aborts before, rejects
 * with an error that says that nothing was sent.
 */
export function inTurn<T>(call: () => Promise<T>, signal: AbortSignal = NEVER): Promise<T> {
  // There are no locks where the page does not come from this machine, nor by TLS.
  if (!("locks" in navigator)) return call();
  const begun = new AbortController();
  const waiting = AbortSignal.any([begun.signal, signal]);
  return new Promise((resolve, reject) => {
    const begin = async () => {
      // Another lock was granted first.
      if (waiting.aborted) return;
      begun.abort();
      await call().then(resolve, reject);
    };
    const giveUp = () => {
      if (begun.signal.aborted) return;
      const reason = "it was not sent: other requests of this browser wait for the cluster, too";
      reject(new ConnectError(reason, Code.FailedPrecondition));
    };
    for (let turn = 1; turn <= WAITING_MAX; turn += 1) {
      navigator.locks.request(`raftarium.turn.${turn}`, { signal: waiting }, begin).catch(giveUp);
    }
  });
}

/** Aborts when the browser puts this tab to sleep: it would keep its turn and its connection. */
export function untilAsleep(): AbortSignal {
  const asleep = new AbortController();
  const reason = new ConnectError("the browser put this tab to sleep", Code.Canceled);
  document.addEventListener("freeze", () => asleep.abort(reason), { once: true });
  return asleep.signal;
}
