/** Conditions on the client requests that were sent during the current step. */
import { hasProcess, nodeById, type RequestOutcome, type RequestView } from "@raftarium/observer";
import { any, holds, named, type Condition, type Look } from "../condition.ts";
import { idOf, thingOf, type Who } from "../names.ts";

/** Selects requests. An omitted field matches any value. */
interface Like {
  /** The value of a put. */
  readonly value?: string;
  /** The node that received the request. */
  readonly to?: Who;
  readonly as?: string;
}

interface AnsweredLike extends Like {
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
function outcomeOf({ outcome, nodeId, write }: RequestView, { view }: Look): RequestOutcome | null {
  const node = nodeById(view, nodeId);
  if (outcome !== null || node === undefined || hasProcess(node)) return outcome;
  return write ? "unknown" : "failed";
}

function isLike(request: RequestView, operation: Operation, key: string, like: Like): boolean {
  if (!request.write) return operation === "get" && request.key === key;
  const write = request.intent?.writes[0];
  const isPut = operation === "put" && write?.key === key && !write.deletes;
  return isPut && (like.value === undefined || like.value === write.value);
}

function newest(
  operation: Operation,
  key: string,
  like: Like,
  isSo: (request: RequestView, outcome: RequestOutcome | null) => boolean,
): Condition {
  return (look) => {
    const request = [...look.view.requests.values()].findLast(
      (each) =>
        !look.start.requests.has(each.requestId) &&
        (like.to === undefined || idOf(like.to, look) === each.nodeId) &&
        isLike(each, operation, key, like) &&
        isSo(each, outcomeOf(each, look)),
    );
    return named(request && { kind: "request", requestId: request.requestId }, like.as);
  };
}

/** Holds if a matching request is in flight. */
export function asked(operation: Operation, key: string, like: Like = {}): Condition {
  return newest(operation, key, like, (_, outcome) => outcome === null);
}

export function answered(operation: Operation, key: string, like: AnsweredLike = {}): Condition {
  const { outcome = "ok", stale } = like;
  return newest(operation, key, like, (request, found) => {
    return found === outcome && (stale === undefined || stale === (request.stale !== undefined));
  });
}

/** Holds if the named request has finished or can no longer receive a response. */
export function settled(name: string): Condition {
  return holds((look) => {
    const request = look.view.requests.get(thingOf(name, "request", look.names).requestId);
    return request === undefined || outcomeOf(request, look) !== null;
  });
}

/**
 * Holds if the same request was sent during the step and has not failed, and binds it to `asked`. A
 * read counts only while it is in flight, because a later read may return a different value.
 */
export function askedSince(operation: Operation, key: string, value: string): Condition {
  const like = { as: "asked", ...(operation === "put" && { value }) };
  const same = newest(operation, key, like, ({ write }, outcome) => {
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
  return named(opening && { kind: "request", requestId: opening.requestId }, "asked");
};
