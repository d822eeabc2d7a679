/** Tracks the requests that wait in the browser, without the RPC libraries that the first screen lacks. */
import { createStore } from "../base/store.ts";

/** A shorter wait would only make the explanation flicker. */
const QUEUED_AFTER_MS = 200;

/** The ids of this tab's requests that wait for the concurrency limit. */
export const queuedRequestIds = createStore<readonly string[]>([]);

/** Lists a request as queued until `waiting` aborts. */
export function listAsQueued(requestId: string, waiting: AbortSignal): void {
  const { get, set } = queuedRequestIds;
  const timer = setTimeout(() => waiting.aborted || set([...get(), requestId]), QUEUED_AFTER_MS);
  waiting.addEventListener("abort", () => {
    clearTimeout(timer);
    if (get().includes(requestId)) set(get().filter((id) => id !== requestId));
  });
}

export const NOT_SENT = "it was not sent: other requests of this browser wait for the cluster, too";
