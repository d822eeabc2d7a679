/** The requests that this page has sent, and the key that the stage follows. */
import type { ClientRequest } from "@raftarium/faults";
import type { ClusterView } from "@raftarium/observer";
import type { ClientMotion } from "@raftarium/scene/clients";
import type { ClientResponse } from "../commands/types.ts";
import { createStore } from "../base/store.ts";

export interface TrackedRequest extends Omit<ClientRequest, "once" | "timeoutMs"> {
  /** The response, or null while the request is pending. */
  readonly response: ClientResponse | null;
  /** True if the page gave up, and told the node so. */
  readonly isCanceled?: boolean;
  /** The time on the UI's timeline at which the request was sent. */
  readonly sentAtUs: number;
  /** The time of the latest observation when the response arrived. */
  readonly respondedAtUs?: number;
  /** The simulation branch in which the request was sent, or 0 for a live cluster. */
  readonly branchId: number;
  /** True for a custom state machine: `key` is then a command to propose (put) or a query (get). */
  readonly isCustom?: boolean;
}

/** This page's requests, newest first. */
export const pageRequests = createStore<readonly TrackedRequest[]>([]);

/** The longest time by which a response is expected to precede the nodes' report of it. */
const REPORT_DELAY_US_MAX = 1_000_000;

/** Returns the response that the page had at the view's time, or null if it was still waiting. */
export function responseAt(tracked: TrackedRequest, view: ClusterView): ClientResponse | null {
  const { requestId, response, respondedAtUs = 0 } = tracked;
  const request = view.requests.get(requestId);
  const isUnreported =
    response?.outcome === "ok" && request?.outcome === null && !request.abandoned;
  const isReported = response?.outcome === "ok" && request?.outcome === "ok";
  const knownAtUs = respondedAtUs + (isUnreported ? REPORT_DELAY_US_MAX : 0);
  return isReported || view.timeUs >= knownAtUs ? response : null;
}

/** Omits the requests that the page had canceled by the view's time, which a node may still hold. */
export function withoutCanceled(motion: ClientMotion, view: ClusterView): ClientMotion {
  const canceled = pageRequests.get().filter((each) => each.isCanceled && responseAt(each, view));
  const ids = new Set(canceled.map(({ requestId }) => requestId));
  return { ...motion, requests: motion.requests.filter(({ key }) => !ids.has(key)) };
}

/** Returns the label of the key that this page had last used at the view's time. */
export function pageKeyIn(view: ClusterView): string | undefined {
  const [request] = pageRequests
    .get()
    .flatMap(({ requestId }) => view.requests.get(requestId) ?? []);
  return request?.key ?? request?.intent?.writes.find(({ scope }) => scope === "one")?.key;
}
