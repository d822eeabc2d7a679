/** A hook that sends the client panel's requests and tracks their responses. */
import { createClusterTimeout } from "@raftarium/client/timeout";
import type { ClientRequest } from "@raftarium/faults";
import { useEffect } from "react";
import { REQUEST_DEFAULTS, type ClusterCommands } from "../../commands/types.ts";
import { nextRequestId } from "../../commands/request-id.ts";
import { useCommands, useServices, useStore } from "../../state/hooks.ts";
import { pageRequests } from "../../state/page-requests.ts";
import { requestTimeoutMs, type TrackedRequest } from "./client-model.ts";

const REMEMBERED_MAX = 6;

/** The user's choice of target node, read consistency and retry mode. */
export type RequestSettings = Pick<ClientRequest, "nodeId" | "serializable" | "once">;

type RequestInput = RequestSettings & Pick<ClientRequest, "operation" | "key" | "value" | "fence">;

const abortControllers = new Map<string, AbortController>();

function setRequests(update: (before: readonly TrackedRequest[]) => readonly TrackedRequest[]) {
  pageRequests.set(update(pageRequests.get()));
}

/** Forgets the page's requests when the run is replaced, because they never happened in the new one. */
export function useRequestsReset(): void {
  const { source, simulation } = useServices();
  useEffect(() => {
    let seenCount = simulation?.state.get().restartCount;
    const unsubscribe = simulation?.state.subscribe(() => {
      const { restartCount } = simulation.state.get();
      if (restartCount !== seenCount) pageRequests.set([]);
      seenCount = restartCount;
    });
    return () => {
      unsubscribe?.();
      pageRequests.set([]);
    };
  }, [source, simulation]);
}

/**
 * Returns this tab's requests, newest first, and functions to send and cancel them.
 *
 * @param sendCustom sends the requests to a custom state machine instead of the key-value store.
 */
export function useRequests(sendCustom?: ClusterCommands["sendRequest"]) {
  const commands = useCommands();
  const { timeline, simulation } = useServices();
  const view = () => timeline.getState().view;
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
  const requests = useStore(pageRequests);

  const send = async (input: RequestInput) => {
    const { operation, key, value, nodeId, serializable, once, fence } = input;
    const requestId = nextRequestId();
    const stop = new AbortController();
    abortControllers.set(requestId, stop);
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
      startedMs: performance.now(),
      response: null,
      ...(sendCustom && { isCustom: true }),
    };
    setRequests((before) =>
      [tracked, ...before].filter((other, at) => at < REMEMBERED_MAX || other.response === null),
    );
    const timeout = createClusterTimeout(requestTimeoutMs(view().speed), () => view().frozen);
    const signal = AbortSignal.any([stop.signal, timeout.signal]);
    const request = { ...REQUEST_DEFAULTS, ...fields, once };
    const response = await (sendCustom?.(request, signal) ?? commands.sendRequest(request, signal));
    timeout.end();
    abortControllers.delete(requestId);
    const message = stop.signal.aborted
      ? "you stopped waiting"
      : timeout.signal.aborted
        ? "no answer came in time"
        : response.message;
    const completed = {
      ...tracked,
      respondedAtUs: timeline.recording().lastUs(),
      response: { ...response, message },
    };
    setRequests((before) => before.map((other) => (other === tracked ? completed : other)));
  };
  return {
    requests,
    send,
    stop: (requestId: string) => abortControllers.get(requestId)?.abort(),
    /** Moves a request to the top of the list. */
    moveToTop: (tracked: TrackedRequest) =>
      setRequests((before) => [tracked, ...before.filter((other) => other !== tracked)]),
  };
}
