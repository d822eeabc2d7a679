/** Conditions on client requests. A task binds the request that it asks for to a name. */
import {
  clusterDurationMs,
  hasProcess,
  nodeById,
  type RequestOutcome,
  type RequestView,
} from "@raftarium/observer";
import { isProgram } from "@raftarium/protocol/headers";
import { bindName, holds, type Condition, type ConditionContext } from "../condition.ts";
import { bindingOf, resolveNode, type LessonContext, type NodeRef } from "../names.ts";

/** Returns false for the requests with which long-lived clients maintain leases and locks. */
function isFromClientForm({ write, key, intent, client }: RequestView): boolean {
  // On real processes, the holder of a lock also reads its own key after each renewal.
  if (client !== undefined && !isProgram(client)) return false;
  if (!write) return key !== undefined;
  const { leaseId = "0", conditional = false } = intent ?? {};
  return leaseId === "0" && !conditional;
}

/** Returns the requests that the user sent during the current step, oldest first. */
export function requestsOfStep({ view, start }: ConditionContext): readonly RequestView[] {
  return [...view.requests.values()].filter(
    (request) => !start.requests.has(request.requestId) && isFromClientForm(request),
  );
}

/** Returns true once a request's node has responded or exited. */
function isOverAtNode(
  { outcome, nodeId, abandoned }: RequestView,
  { view }: LessonContext,
): boolean {
  const node = nodeById(view, nodeId);
  return outcome !== null || abandoned === true || (node !== undefined && !hasProcess(node));
}

/**
 * Returns a request's outcome as its client knows it, or null while the client waits. Without a
 * response, a write is "unknown" and a read is "failed".
 */
export function requestOutcomeOf(
  request: RequestView,
  context: LessonContext,
): RequestOutcome | null {
  const withoutResponse = request.write ? "unknown" : "failed";
  if (request.isCanceled) return withoutResponse;
  return isOverAtNode(request, context) ? (request.outcome ?? withoutResponse) : null;
}

function requestOf(name: string, { view, names }: LessonContext): RequestView | undefined {
  return view.requests.get(bindingOf(name, "request", names).requestId);
}

function hasOutcome(name: string, outcome: RequestOutcome): Condition {
  return holds((context) => {
    const request = requestOf(name, context);
    return request !== undefined && requestOutcomeOf(request, context) === outcome;
  });
}

/** Holds if the client has received a successful response to the named request. */
export function requestSucceeded(name: string): Condition {
  return hasOutcome(name, "ok");
}

/** Holds if the client has stopped waiting for the named request. */
export function requestCanceled(name: string): Condition {
  return holds((context) => requestOf(name, context)?.isCanceled === true);
}

/** Holds if its node has completed the named write, whether or not the client still waited. */
export function writeCompleted(name: string): Condition {
  return holds((context) => requestOf(name, context)?.outcome === "ok");
}

/** Holds if the cluster time that the named request took is known, and satisfies the predicate. */
export function requestTook(name: string, predicate: (ms: number) => boolean): Condition {
  return holds((context) => {
    const request = requestOf(name, context);
    const ms = request === undefined ? null : clusterDurationMs(request);
    return ms !== null && predicate(ms);
  });
}

/** Holds once the node of the named request has finished it or has exited. */
export function requestSettled(name: string): Condition {
  return holds((context) => {
    const request = requestOf(name, context);
    return request === undefined || isOverAtNode(request, context);
  });
}

/** Holds if the named get returned a value that had already been replaced. */
export function wasStale(name: string): Condition {
  return holds((context) => requestOf(name, context)?.stale !== undefined);
}

/** Holds if a put to `key` from this step is in flight. Binds it to `as`. */
export function putInFlight(key: string, as: string): Condition {
  return (context) => {
    const request = requestsOfStep(context).findLast(
      (each) => each.intent?.writes[0]?.key === key && requestOutcomeOf(each, context) === null,
    );
    return bindName(request && { kind: "request", requestId: request.requestId }, as);
  };
}

/** Holds if the named request was refused, so that it definitely had no effect. */
export function requestFailed(name: string): Condition {
  return hasOutcome(name, "failed");
}

/** Holds if the entry of the write `first` precedes that of the write `second`. */
export function writtenBefore(first: string, second: string): Condition {
  return holds(
    (context) =>
      (requestOf(first, context)?.index ?? Infinity) < (requestOf(second, context)?.index ?? 0),
  );
}

/** Holds if the named write was appended in the current term of the node. */
export function writtenInTermOf(name: string, node: NodeRef): Condition {
  return holds((context) => requestOf(name, context)?.term === resolveNode(node, context)?.term);
}
