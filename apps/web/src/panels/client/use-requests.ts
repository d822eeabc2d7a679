/** A hook that sends the client panel's requests and tracks their responses. */
import type { ClientRequest } from "@raftarium/faults";
import { WEB_UI_REQUESTS_KEPT, nodeById } from "@raftarium/observer";
import { useEffect, useState } from "react";
import { REQUEST_DEFAULTS, responseOfError, type ClusterCommands } from "../../commands/types.ts";
import { nextRequestId } from "../../commands/request-id.ts";
import { useCommands, useServices, useStore, useTimeline } from "../../state/hooks.ts";
import { lessonNavigation } from "../../state/lesson-navigation.ts";
import { pageRequests, type TrackedRequest } from "../../state/page-requests.ts";
import type { Timeline } from "../../state/timeline.ts";
import { showFailure } from "../../state/failures.ts";
import { createStore } from "../../base/store.ts";
import { admitRequest } from "./client-model.ts";
import { cancelUnloadedRetries, sendUntilCanceled, stopWaiting } from "./send-request.ts";
import { saveUnloadedRequests } from "./unloaded-requests.ts";

/** The user's choice of target node, read consistency and retry mode. */
export type RequestSettings = Pick<ClientRequest, "nodeId" | "serializable" | "once">;

type RequestInput = RequestSettings & Pick<ClientRequest, "operation" | "key" | "value" | "fence">;

interface Refusal {
  readonly message: string;
  /** The name of the field whose content is invalid, if that is the reason. */
  readonly field?: string;
}

/** The reason why the form did not send its last input, or null if it did. */
export const refusalStore = createStore<Refusal | null>(null);

function setRequests(update: (before: readonly TrackedRequest[]) => readonly TrackedRequest[]) {
  pageRequests.set(update(pageRequests.get()));
}

/** Forgets the page's requests when the run is replaced, because they never happened in the new one. */
export function useRequestsReset(): void {
  const services = useServices();
  const { simulation } = services;
  useEffect(() => cancelUnloadedRetries(services), [services]);
  useEffect(() => {
    let seenCount = simulation?.state.get().restartCount;
    const unsubscribe = simulation?.state.subscribe(() => {
      const { restartCount } = simulation.state.get();
      if (restartCount !== seenCount) pageRequests.set([]);
      seenCount = restartCount;
    });
    addEventListener("pagehide", saveUnloadedRequests);
    return () => {
      unsubscribe?.();
      removeEventListener("pagehide", saveUnloadedRequests);
      refusalStore.set(null);
      pageRequests.set([]);
    };
  }, [simulation]);
}

const isConnecting = (timeline: Timeline): boolean =>
  timeline.getState().connection.state === "connecting";

/** Resolves once the first attempt to connect has succeeded or failed. */
function waitForConnection(timeline: Timeline): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = timeline.subscribe(() => {
      if (isConnecting(timeline)) return;
      unsubscribe();
      resolve();
    });
  });
}

/** Holds the form's settings. An endpoint that was removed from the cluster becomes any node. */
function useRequestSettings() {
  const [choice, setChoice] = useState<RequestSettings>({
    nodeId: null,
    serializable: false,
    once: false,
  });
  const isEndpointGone = useTimeline(
    (state) => choice.nodeId !== null && nodeById(state.view, choice.nodeId) === undefined,
  );
  const settings = isEndpointGone ? { ...choice, nodeId: null } : choice;
  return [settings, setChoice] as const;
}

/**
 * Returns the state of a client form, and the functions that send its requests.
 *
 * @param sendCustom sends the requests to a custom state machine instead of the key-value store.
 */
export function useRequests(sendCustom?: ClusterCommands["sendRequest"]) {
  const commands = useCommands();
  const services = useServices();
  const { timeline, simulation } = services;
  /**
   * Returns the time and simulation branch of a new request. Sending a request while a past time is
   * displayed starts a new branch, and the request belongs to that branch.
   */
  const currentPosition = (): Pick<TrackedRequest, "sentAtUs" | "branchId"> => {
    const { seekUs, nowUs } = timeline.getState();
    const { currentBranchId = 0, branches = [] } = simulation?.state.get() ?? {};
    return seekUs === null
      ? { sentAtUs: nowUs, branchId: currentBranchId }
      : { sentAtUs: seekUs, branchId: branches.length + 1 };
  };
  const [settings, setSettings] = useRequestSettings();
  const { unavailable } = commands;
  useEffect(() => {
    // A refusal ends with its reason, such as the display of a past moment.
    return unavailable === null ? undefined : () => refusalStore.set(null);
  }, [unavailable]);

  const send = async (input: RequestInput) => {
    // A request that precedes the stream would have no time, and seem to belong to an earlier run.
    if (simulation === null && isConnecting(timeline)) await waitForConnection(timeline);
    const { operation, key, value, nodeId, serializable, once, fence } = input;
    const requestId = nextRequestId(lessonNavigation.get().name !== null);
    const fields = {
      operation,
      key,
      value,
      nodeId,
      serializable,
      requestId,
      ...(fence && { fence }),
    };
    const tracked: TrackedRequest = {
      ...fields,
      ...currentPosition(),
      response: null,
      ...(sendCustom && { isCustom: true }),
    };
    setRequests((before) =>
      [tracked, ...before].filter(
        (other, at) => at < WEB_UI_REQUESTS_KEPT || other.response === null,
      ),
    );
    const request = { ...REQUEST_DEFAULTS, ...fields, once };
    const result = await sendUntilCanceled(
      services,
      sendCustom ?? commands.sendRequest,
      request,
    ).catch((error: unknown) => {
      showFailure(error);
      return { response: responseOfError(request, error) };
    });
    // A refusal because of too many pending writes no longer holds.
    if (refusalStore.get()?.field === undefined) refusalStore.set(null);
    const completed = { ...tracked, ...result, respondedAtUs: timeline.recording().lastUs() };
    setRequests((before) => before.map((other) => (other === tracked ? completed : other)));
  };

  /** Sends the form's input, unless it is `invalid` or the page cannot take another request. */
  const submit = (
    fields: Omit<RequestInput, keyof RequestSettings>,
    invalid: Refusal | null,
  ): void => {
    const admission = admitRequest(pageRequests.get());
    const refusal =
      unavailable === null
        ? (invalid ?? (admission.kind === "refused" ? admission : null))
        : { message: unavailable };
    refusalStore.set(refusal);
    if (refusal !== null) return;
    if (admission.kind === "giveUp")
      stopWaiting(admission.tracked.requestId, "a newer request took its place");
    void send({ ...fields, ...settings });
  };
  return {
    settings,
    setSettings,
    invalidField: useStore(refusalStore)?.field,
    send,
    submit,
  };
}
