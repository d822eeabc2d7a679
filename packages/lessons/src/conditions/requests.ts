/** Conditions on the client requests that were sent during the current step. */
import { hasProcess, nodeById, type RequestOutcome, type RequestView } from "@raftarium/observer";
import { any, holds, bindName, type Condition, type ConditionContext } from "../condition.ts";
import { idOf, bindingOf, type NodeRef } from "../names.ts";

/** Selects requests. An omitted field matches any value. */
interface RequestFilter {
  /** The value of a put. */
  readonly value?: string;
  /** The node that received the request. */
  readonly to?: NodeRef;
  readonly as?: string;
}

interface FinishedRequestFilter extends RequestFilter {
  /** The expected outcome. Defaults to "ok". */
  readonly outcome?: RequestOutcome;
  /** Whether the read must have returned a stale value. */
  readonly stale?: boolean;
}

type Operation = "put" | "get";

/**
 * Returns a request's outcome. If its node exited without responding, a write is "unknown" and a
 * read is "failed".
 */
function outcomeOf(
  { outcome, nodeId, write }: RequestView,
  { view }: ConditionContext,
): RequestOutcome | null {
  const node = nodeById(view, nodeId);
  if (outcome !== null || node === undefined || hasProcess(node)) return outcome;
  return write ? "unknown" : "failed";
}

function matchesFilter(
  request: RequestView,
  operation: Operation,
  key: string,
  filter: RequestFilter,
): boolean {
  if (!request.write) return operation === "get" && request.key === key;
  const write = request.intent?.writes[0];
  const isPut = operation === "put" && write?.key === key && !write.deletes;
  return isPut && (filter.value === undefined || filter.value === write.value);
}

function newest(
  operation: Operation,
  key: string,
  filter: RequestFilter,
  predicate: (request: RequestView, outcome: RequestOutcome | null) => boolean,
): Condition {
  return (context) => {
    const request = [...context.view.requests.values()].findLast(
      (each) =>
        !context.start.requests.has(each.requestId) &&
        (filter.to === undefined || idOf(filter.to, context) === each.nodeId) &&
        matchesFilter(each, operation, key, filter) &&
        predicate(each, outcomeOf(each, context)),
    );
    return bindName(request && { kind: "request", requestId: request.requestId }, filter.as);
  };
}

/** Holds if a matching request is in flight. */
export function inFlight(operation: Operation, key: string, filter: RequestFilter = {}): Condition {
  return newest(operation, key, filter, (_, outcome) => outcome === null);
}

export function finished(
  operation: Operation,
  key: string,
  filter: FinishedRequestFilter = {},
): Condition {
  const { outcome = "ok", stale } = filter;
  return newest(operation, key, filter, (request, found) => {
    return found === outcome && (stale === undefined || stale === (request.stale !== undefined));
  });
}

/** Holds if the named request has finished or can no longer receive a response. */
export function settled(name: string): Condition {
  return holds((context) => {
    const request = context.view.requests.get(bindingOf(name, "request", context.names).requestId);
    return request === undefined || outcomeOf(request, context) !== null;
  });
}

/**
 * Holds if a request with this operation, key and value was sent during the lesson step and has not
 * failed. Binds the request to the name `asked`. A read counts only while it is in flight, because
 * a later read may return a different value.
 */
export function alreadySent(operation: Operation, key: string, value: string): Condition {
  const filter = { as: "asked", ...(operation === "put" && { value }) };
  const same = newest(operation, key, filter, ({ write }, outcome) => {
    return outcome === null || (write && outcome !== "failed");
  });
  return operation === "put" ? any(same, openingSession) : same;
}

/**
 * Holds while a request to open a session is in flight. An exactly-once write waits for that
 * request.
 */
const openingSession: Condition = ({ view, start }) => {
  const opening = [...view.requests.values()].findLast(
    ({ requestId, write, intent, outcome }) =>
      write && !intent?.writes.length && outcome === null && !start.requests.has(requestId),
  );
  return bindName(opening && { kind: "request", requestId: opening.requestId }, "asked");
};
