/** Sends one request of the client panel, and ends its wait. */
import { createClusterTimeout } from "@raftarium/client/timeout";
import type { ClientRequest } from "@raftarium/faults";
import { isDueForResend } from "@raftarium/observer";
import { NOT_SENT } from "../../commands/queued-requests.ts";
import type { ClientResponse, ClusterCommands } from "../../commands/types.ts";
import { challengeNavigation } from "../../state/challenge-navigation.ts";
import type { AppServices } from "../../state/hooks.ts";
import { lessonNavigation } from "../../state/lesson-navigation.ts";
import { unloadedIds } from "./unloaded-requests.ts";

const abortControllers = new Map<string, AbortController>();

export function stopWaiting(requestId: string, reason = "you stopped waiting"): void {
  abortControllers.get(requestId)?.abort(reason);
}

/** Returns true in a lesson or a challenge, whose steps and solutions rely on the nodes' retries. */
function isGuided(): boolean {
  return (
    lessonNavigation.get().shown === "lesson" || challengeNavigation.get().shown === "challenge"
  );
}

/**
 * Prevents the retries of the writes that were pending before a reload, until the returned function
 * is called. A reload ends a real client's calls, but a simulated client outlasts it.
 */
export function cancelUnloadedRetries({ timeline, source, simulation }: AppServices): () => void {
  const openIds = new Set(simulation === null ? [] : unloadedIds);
  return timeline.subscribe(() => {
    if (isGuided() || simulation?.state.get().isLoading !== false) return;
    for (const requestId of openIds) {
      if (!isDueForResend(timeline.recording().glance().requests.get(requestId))) continue;
      openIds.delete(requestId);
      void source.commands.act({ kind: "cancel-request", requestId });
    }
  });
}

/**
 * Sends a request, and cancels it on the user's demand or to prevent a retry. Its timeout belongs to
 * the simulated client or to the playground.
 */
export async function sendUntilCanceled(
  { timeline, source, simulation }: Pick<AppServices, "timeline" | "source" | "simulation">,
  send: ClusterCommands["sendRequest"],
  request: ClientRequest,
): Promise<{ readonly response: ClientResponse; readonly isCanceled?: true }> {
  const { requestId, once } = request;
  const view = () => timeline.getState().view;
  const stop = new AbortController();
  abortControllers.set(requestId, stop);
  // As an action, the cancellation reaches a simulated client and is repeated by links and replays.
  stop.signal.addEventListener(
    "abort",
    () => void source.commands.act({ kind: "cancel-request", requestId }),
  );
  // The playground sees each attempt of a session alone, so it cannot end the retries.
  const retries =
    once && simulation === null
      ? createClusterTimeout(
          request.timeoutMs,
          () => view().frozen,
          () => view().speed,
        )
      : null;
  retries?.signal.addEventListener("abort", () => stop.abort("no answer came in time"));
  const unsubscribe = timeline.subscribe(() => {
    if (
      !once &&
      !isGuided() &&
      isDueForResend(timeline.recording().glance().requests.get(requestId))
    )
      stop.abort("it gave up instead of sending the write again");
  });
  const response = await send(request, stop.signal).finally(() => {
    unsubscribe();
    retries?.end();
    abortControllers.delete(requestId);
  });
  const { outcome, message } = response;
  // A response can overtake the cancellation.
  if (!stop.signal.aborted || outcome === "ok" || message.includes(NOT_SENT)) return { response };
  return { response: { ...response, message: String(stop.signal.reason) }, isCanceled: true };
}
