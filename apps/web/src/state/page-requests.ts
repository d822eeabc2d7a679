/** The requests that this page has sent, and the key and the write that the stage follows. */
import type { ClientRequest } from "@raftarium/faults";
import {
  proposalsOf,
  writeOutcomeOf,
  type ClusterView,
  type ProposalView,
  type RequestView,
  type WriteOutcome,
} from "@raftarium/observer";
import { isLeaseMaintenance } from "@raftarium/narration";
import type { ClientResponse } from "../commands/types.ts";
import { createStore } from "./store.ts";

export interface TrackedRequest extends Omit<ClientRequest, "once" | "timeoutMs"> {
  /** The response, or null while the request is pending. */
  readonly response: ClientResponse | null;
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

export interface FollowedWrite {
  readonly request: RequestView;
  /** The write's log entries, oldest first. Empty until a leader has appended it. */
  readonly attempts: readonly ProposalView[];
  readonly outcome: WriteOutcome;
}

export interface Followed {
  /** The key as the nodes' rows label it, or null if no request names a single key. */
  readonly key: string | null;
  readonly write: FollowedWrite | null;
}

function keyOf(request: RequestView | undefined): string | undefined {
  return request?.key ?? request?.intent?.writes.find(({ scope }) => scope === "one")?.key;
}

/** Returns the page's last key and last write at the view's time, or else the latest write. */
export function followedIn(view: ClusterView, requests = pageRequests.get()): Followed {
  const sent = requests.filter(({ requestId, sentAtUs, response }) => {
    const isUndelivered = response !== null && response.outcome !== "ok";
    return view.requests.has(requestId) || (isUndelivered && sentAtUs <= view.timeUs);
  });
  const own = sent.find(({ operation }) => operation !== "get");
  const request = own === undefined ? latestWriteIn(view) : view.requests.get(own.requestId);
  const lastSeen = sent.find(({ requestId }) => view.requests.has(requestId));
  const key = keyOf(lastSeen && view.requests.get(lastSeen.requestId)) ?? keyOf(request) ?? null;
  if (request === undefined) return { key, write: null };
  const response = own && (responseAt(own, view)?.outcome ?? null);
  // The nodes report a success themselves, and the page's may stem from another branch.
  const outcome = writeOutcomeOf(request, response === "ok" ? undefined : response);
  return { key, write: { request, attempts: proposalsOf(request), outcome } };
}

function latestWriteIn({ requests }: ClusterView): RequestView | undefined {
  return [...requests.values()].findLast((each) => each.write && !isLeaseMaintenance(each));
}
