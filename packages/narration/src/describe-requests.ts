/** Describes client requests and their responses. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { commandLabelOf, staleReadOf, type RequestView } from "@raftarium/observer";
import { countedEvent, feedEvent } from "./feed-event.ts";
import type { FeedEvent, ObservationDescribers, ObservationInContext } from "./feed-event.ts";
import { richText, strong, type TextSpan } from "./spans.ts";
import { isLeaseMaintenance, displayedProgramName } from "./programs.ts";
import { stripEtcdPrefix, formatElapsed, formatValueLabel } from "./format.ts";

type RequestSummary = Pick<RequestView, "description" | "intent">;

/**
 * Formats a request, such as "put fruit = pear" or "delete fruit". Anything but a simple write uses
 * the server's description.
 *
 * @param putPrefix the text before "fruit = pear".
 */
export function requestText(request: RequestSummary, putPrefix = "put "): string {
  return commandText(textOf(request, putPrefix));
}

/**
 * Prepares a node's description of a command for display. Nodes keep the wording "end lease",
 * because the safety checks compare descriptions, also between nodes of different versions.
 */
export function commandText(description: string): string {
  const isRevoke = description.startsWith("end lease ") && !description.includes("=");
  return sanitizeForDisplay(isRevoke ? description.replace("end", "revoke") : description);
}

function textOf(request: RequestSummary, putPrefix: string): string {
  const [{ intent }, description] = [request, commandLabelOf(request)];
  const [write, ...more] = intent?.writes ?? [];
  if (write === undefined || more.length > 0 || intent?.conditional === true) return description;
  const { key, scope, deletes, value } = write;
  if (scope === "range") return description;
  if (deletes) return `delete ${key}${scope === "prefix" ? "*" : ""}`;
  return value === null ? `put ${key}` : `${putPrefix}${key} = ${formatValueLabel(value)}`;
}

/**
 * Formats a request as a suffix, such as " to put fruit = pear". For a write without an `intent`
 * field, a colon replaces "to", because the description may not start with a verb.
 */
function formatRequestSuffix(
  request: RequestSummary & { readonly write: boolean },
): readonly TextSpan[] {
  const isVerb = !request.write || request.intent !== undefined;
  return richText`${isVerb ? " to" : ":"} ${strong(requestText(request))}`;
}

/** Explains why a client is retrying a request, based on the previous attempt. */
function formatRetryReason({ nodeId, outcome, detail }: RequestView): string {
  const cause = detail === "" ? "" : ` (${stripEtcdPrefix(detail)})`;
  switch (outcome) {
    case null:
      return `node ${nodeId} has not answered`;
    case "ok":
      return `it did not get the answer of node ${nodeId}`;
    case "failed":
      return `node ${nodeId} rejected it${cause}`;
    case "unknown":
      return `node ${nodeId} does not know whether it took effect${cause}`;
  }
}

/** Returns true if the request was already proposed and is still waiting for a response. */
function isAlreadyProposed({ index, outcome }: RequestView): boolean {
  return index !== null && outcome === null;
}

function describeResponse({
  nodeId,
  body,
  view,
}: ObservationInContext<"request-finished">): FeedEvent | null {
  const { requestId, outcome, detail, durationUs } = body;
  const request = view.requests.get(requestId);
  if (outcome === "ok" && request !== undefined && isDescribedWithLease(request)) return null;
  const requestSpan = strong(request === undefined ? "a request" : requestText(request));
  const cause = detail === "" ? "" : `: ${stripEtcdPrefix(detail)}`;
  const many = (verb: string): FeedEvent => {
    const words = (count: number) =>
      count === 1
        ? richText`${verb} 1 request: ${requestSpan}${cause}`
        : richText`${verb} ${count} requests, the last: ${requestSpan}${cause}`;
    return countedEvent(nodeId, `${nodeId} ${outcome}`, words);
  };
  if (outcome === "failed") {
    const underLoad = many("rejected");
    return feedEvent(nodeId, richText`rejected ${requestSpan}${cause}`, {
      isBarrier: false,
      underLoad,
    });
  }
  if (outcome === "unknown") {
    const words = richText`does not know whether ${requestSpan} took effect${cause}`;
    const underLoad = many("does not know the outcome of");
    return feedEvent(nodeId, words, { isBarrier: false, underLoad });
  }
  const after = `after ${formatElapsed(durationUs / 1000, request?.steadySpeed)}`;
  const stale = request === undefined ? null : staleReadOf(request, nodeId, view.nodes);
  if (stale === null) {
    const more = { tone: "quiet", isBarrier: false, underLoad: null } as const;
    const key = `answer ${requestId}`;
    return feedEvent(nodeId, richText`responded to its client ${after}`, { key, ...more });
  }
  const read = strong(stale.read ?? "that there is no such key");
  const now = `${stale.committed ?? "its deletion"} is committed`;
  return feedEvent(nodeId, richText`answered ${requestSpan} ${after}: ${read}, stale: ${now}`, {
    isBarrier: false,
  });
}

/**
 * Returns true for a client program's request that only maintains a lease or lock. The feed
 * describes such requests as part of the lease's events. The web UI sends no such requests.
 */
export function isDescribedWithLease(request: Pick<RequestView, "intent" | "client">): boolean {
  return request.client !== undefined && isLeaseMaintenance(request);
}

export const requestDescribers: ObservationDescribers = {
  "request-started"({ nodeId, body, view }) {
    if (isDescribedWithLease(body)) return null;
    const requestSpan = formatRequestSuffix(body);
    const key = `request ${body.requestId}`;
    const earlier = view.requests.get(body.requestId);
    if (earlier !== undefined && earlier.description === body.description) {
      const cause = formatRetryReason(earlier);
      const words = richText`The same client asked node ${nodeId} again${requestSpan}: ${cause}`;
      return feedEvent(null, words, { key, isBarrier: false });
    }
    const last = strong(requestText(body));
    const clientName =
      body.client === undefined ? "A client" : displayedProgramName(view, body.client).name;
    const one = richText`${clientName} asked node ${nodeId}${requestSpan}`;
    const some = (count: number) =>
      count === 1 ? one : richText`Clients made ${count} requests, the last: ${last}`;
    return feedEvent(null, one, {
      key,
      isBarrier: false,
      underLoad: countedEvent(null, "requests", some),
    });
  },
  "request-forwarded"({ body: { requestId, leaderId }, view }) {
    const request = view.requests.get(requestId);
    // Do not report the forwarding of a request that was already proposed, because the node that
    // proposes it again reports the retry.
    if (request === undefined || isAlreadyProposed(request) || isDescribedWithLease(request))
      return null;
    // A node keeps retrying a former leader until it learns of the next one.
    if (request.forwardedTo === leaderId) return null;
    const { nodeId } = request;
    const key = `request ${requestId}`;
    const words = richText`forwarded ${strong(requestText(request))} to node ${leaderId}`;
    const more = richText`; node ${nodeId} forwarded it to node ${leaderId}`;
    return feedEvent(nodeId, words, { key, isBarrier: false, more, underLoad: null });
  },
  /**
   * Describes a proposal only if it is a retry. A request is proposed again if another leader
   * overwrote its first entry while the client was still waiting.
   */
  "request-proposed"({ nodeId, body: { requestId, index }, view }) {
    const request = view.requests.get(requestId);
    if (request === undefined || !isAlreadyProposed(request) || request.index === index)
      return null;
    const cause =
      ` again, at index ${index}: the same request's entry at index ${request.index} was ` +
      "truncated, and its client still waits. So it may yet take effect, even after later writes";
    return feedEvent(nodeId, richText`proposed ${strong(requestText(request))}${cause}`);
  },
  "request-finished": describeResponse,
};
